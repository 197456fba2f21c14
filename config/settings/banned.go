package settings

import (
	"sluice/policy"
	"sluice/policy/banlist"
)

// bannedNumber is that of the kind banlist.Setting. Anybody can be the owner. Name is "word:" or "link:" and the
// entry, Value is "yes".
const bannedNumber = 50

// bannedPageNumber is that of the kind banlist.PageRecords, whose records are alike.
const bannedPageNumber = 58

// checkBanned returns the check of one of banlist.RecordKinds.
func checkBanned(kind string) func(owner, name, value string) (string, string, error) {
	return func(_, name, value string) (string, string, error) {
		name, value, err := normalBanned(name, value)
		if err == nil && banlist.KindOfRecord(name) != kind {
			return "", "", invalid("name", "pages, and only these, are of the kind "+banlist.PageRecords)
		}
		return name, value, err
	}
}

func normalBanned(name, value string) (string, string, error) {
	k, entry, ok := banlist.ParseRecordName(name)
	if !ok {
		return "", "", invalid("name", `must begin with "word:" or "link:"`)
	}
	normal, err := banlist.Kinds[k].Normal(entry)
	switch {
	case err != nil && value == "": // its host may have become a public suffix since
		return name, "", nil
	case err != nil:
		return "", "", invalid("name", err.Error())
	}
	return k.RecordName(normal), value, checkYes(value)
}

// addBanned adds people's entries to those of the file.
func addBanned(level *policy.Level, records []record) {
	var more banlist.Entries
	for _, r := range records {
		if k, entry, ok := banlist.ParseRecordName(string(r.name)); ok {
			*more.Of(k) = append(*more.Of(k), entry)
		}
	}
	level.Banned = level.Banned.With(more)
}

// hideWord returns the name of a change for the log, which never has a banned phrase.
func hideWord(c Change) string {
	if k, entry, ok := banlist.ParseRecordName(c.Name); ok && k == banlist.Word && c.Kind == banlist.Setting {
		return k.RecordName(banlist.Tag(entry))
	}
	return c.Name
}

package site

import (
	"maps"
	"strings"

	"sluice/config"
	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/banlist"
)

// FindBanned implements backend.OwnPolicy.
func (s *Site) FindBanned(to, rule, detail string) (entry string, isTopLevel bool) {
	m, err := policy.ParseMailbox(to)
	if err != nil {
		return "", false
	}
	entry, level := banlist.FindEntry(s.Policy().Scope(m).Banned(), rule, detail)
	return entry, level == "top level"
}

// DoubtLink implements backend.OwnPolicy.
func (s *Site) DoubtLink(tenant, host string) string {
	return s.conf().DoubtLink(s.Policy(), tenant, host)
}

// addBanned exports entries after those of the file.
func (e *exporter) addBanned(l *exportedLevel, records []settings.Record) {
	to := &exportedLevel{file: section{}, changed: l.changed.below(banlist.Setting)}
	if written, ok := l.file[banlist.Setting].(map[string]any); ok && len(to.changed) == 0 { // else the other kind of records has been here
		maps.Copy(to.changed, written)
	}
	var set, file banlist.Entries
	if own, _ := e.FilePolicy().Own(l.owner); own != nil {
		file = own.Banned
	}
	for _, r := range records {
		if k, entry, ok := banlist.ParseRecordName(r.Name); ok {
			*set.Of(k) = append(*set.Of(k), entry)
		}
	}
	all := file.With(set)
	for k, kind := range banlist.Kinds {
		items := to.list(kind.Key)
		for _, entry := range (*all.Of(banlist.Kind(k)))[len(*file.Of(banlist.Kind(k))):] {
			if read, _, _ := kind.Read(entry); read != entry && banlist.Kind(k) == banlist.Word { // it begins with a bullet, say
				entry = `"` + strings.ReplaceAll(entry, `"`, `""`) + `"`
			}
			if strings.HasPrefix(entry, "file:") { // with a blank before it, it names no file
				entry = " " + entry
			}
			items = append(items, config.Literal(entry))
		}
		if len(items) > 0 {
			to.changed[kind.Key] = items
		}
	}
}

package config

import (
	"sluice/filter/links/pastedlink"
	"sluice/policy/banlist"
)

// A bannedSection has the words and links that one level bans.
type bannedSection struct {
	Words []string `key:"words" file:"lines" doc:"Words or phrases of 2 to 200 characters, in any case, without patterns; file:PATH for a file with one on each line. At most 1,000. Rule: banned.word."`
	Links []string `key:"links" file:"lines" doc:"Domains to which no link may lead, with all below them. Of a whole URL the host is kept, after a gateway's link is unwrapped; page:URL bans one page; file:PATH for a file with one on each line. At most 10,000. Rule: banned.link."`
}

// banned returns the entries of a level in normal form.
func (l *File) banned(c *bannedSection, path string) (all banlist.Entries) {
	for k, list := range [...][]string{banlist.Word: c.Words, banlist.Link: c.Links} {
		if len(list) == 0 {
			continue
		}
		kind, entries := &banlist.Kinds[k], all.Of(banlist.Kind(k))
		l.ReadEntries(func(text string) error {
			entry, doubt, err := pastedlink.ReadFileEntry(banlist.Kind(k), text)
			if err == nil {
				*entries = append(*entries, entry)
			}
			if doubt != "" {
				return entryDoubt(doubt)
			}
			return err
		}, list, join(path, "banned."+kind.Key))
	}
	return all
}

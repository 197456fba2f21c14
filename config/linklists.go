package config

import "time"

// A linkList is an entry of link_lists. Its URL is a Secret, since lists take their keys in the path or the query.
type linkList struct {
	Preset        string        `key:"preset" doc:"A well-known list, such as cert-pl, which sets name and url. See checks.md#link-lists for the names and their terms of use."`
	URL           Secret        `key:"url" file:"address" doc:"https://HOST/PATH, http://HOST/PATH or file:/PATH of a list as plain lines, CSV or a hosts file. It is shown nowhere, so it may have your key in it, also as ${file:PATH}. Required without preset."`
	Name          string        `key:"name" doc:"Name in findings, the log and metrics, made of a-z, 0-9, ., _ and -. Unset: the preset, or else the host of url, with a number from the second list of that host on."`
	Every         time.Duration `key:"every" default:"10m" min:"1s" doc:"How often each pod asks whether the list has changed."`
	MaxEntries    int           `key:"max_entries" default:"2000000" min:"1" doc:"The most entries; a longer edition is not taken. An entry takes 8 bytes, and up to 24 while the next edition is read. At most 20000000."`
	StaleAfter    time.Duration `key:"stale_after" default:"7d" doc:"Warn if the list has not changed for so long; 0s: never. A file gets no such warning."`
	MayShrink     bool          `key:"may_shrink" doc:"Take an edition at once even if it has only half of the entries of the last one, or fewer. Otherwise that takes 6 hours."`
	RedirectHosts []HostName    `key:"redirect_hosts" doc:"Hosts to which the list's server may redirect. Unset: only to itself."`
	Except        []HostName    `key:"except" doc:"Domains for which this list is wrong: no entry counts for them, or for names below them."`
}

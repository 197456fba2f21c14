package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A preset has the settings of a well-known DNS list. A test keeps the table in
// docs/checks.md#dns-lists equal to presets.
type preset struct {
	name        string
	zone, keyed string // without and with a key; empty: the list cannot be asked in this way
	ask         string
	names       string // empty: both
	codes, bits map[string]float64
	score       float64 // of a list with only one answer
	terms       string  // in short
	page        string  // the list's own
}

const (
	spamhausTerms  = "Free for low-volume, non-commercial use, not through public resolvers. Others need a key of its Data Query Service (DQS)."
	spamhausPage   = "https://docs.spamhaus.com/datasets/docs/source/10-data-type-documentation/datasets/040-zones.html"
	abusixTerms    = "Needs an account, and is charged by the number of queries. Abusix asks that rejections quote its text, which Sluice does automatically."
	abusixPage     = "https://docs.abusix.com/docs/guardian-mail/production-zones"
	mailspikeTerms = "Free up to 100,000 messages and 100,000 queries a day."
	mailspikePage  = "https://mailspike.org/usage.html"
)

// presets are scored for the default thresholds. One list alone tags at most, except for networks
// that Spamhaus advises to drop altogether.
var presets = []preset{
	{name: "spamhaus-zen", zone: "zen.spamhaus.org", keyed: "zen.dq.spamhaus.net", ask: "ip",
		// SBL, CSS, XBL, DROP, PBL twice, botnet controllers
		codes: map[string]float64{"127.0.0.2": 8, "127.0.0.3": 8, "127.0.0.4": 8, "127.0.0.9": 15, "127.0.0.10": 5, "127.0.0.11": 5, "127.0.0.30": 8},
		terms: spamhausTerms, page: spamhausPage},
	{name: "spamhaus-dbl", zone: "dbl.spamhaus.org", keyed: "dbl.dq.spamhaus.net", ask: "from helo ptr dkim links",
		// Above 100: honest domains that spammers abuse, such as link shorteners (103). Good mail has them, too.
		codes: map[string]float64{"127.0.1.2": 7, "127.0.1.4": 7, "127.0.1.5": 7, "127.0.1.6": 7, "127.0.1.103": 1.5, "127.0.1.*": 3},
		terms: spamhausTerms, page: spamhausPage},
	{name: "abusix", keyed: "combined.mail.abusix.zone", ask: "ip",
		// traps, heuristics, exploited hosts, generic and missing host names, manual entries
		codes: map[string]float64{"127.0.0.2": 7, "127.0.0.3": 5, "127.0.0.4": 7, "127.0.0.11": 3, "127.0.0.12": 3, "127.0.0.200": 7},
		terms: abusixTerms, page: abusixPage},
	{name: "abusix-domains", keyed: "dblack.mail.abusix.zone", ask: "from helo ptr dkim links",
		codes: map[string]float64{"127.0.1.1": 6, "127.0.1.*": 3},
		terms: abusixTerms, page: abusixPage},
	{name: "spamcop", zone: "bl.spamcop.net", ask: "ip", score: 3,
		terms: "Free. It calls itself aggressive, and advises to tag mail rather than reject it.", page: "https://www.spamcop.net/bl.shtml"},
	{name: "barracuda", zone: "b.barracudacentral.org", ask: "ip", score: 4,
		terms: "Free once you have registered the addresses of your resolvers.", page: "https://www.barracudacentral.org/rbl/how-to-use"},
	{name: "mailspike", zone: "bl.mailspike.net", ask: "ip",
		// a wave of spam; reputation L5, L4, L3
		codes: map[string]float64{"127.0.0.2": 4, "127.0.0.10": 4, "127.0.0.11": 3, "127.0.0.12": 2},
		terms: mailspikeTerms, page: mailspikePage},
	{name: "surbl", zone: "multi.surbl.org", ask: "from links",
		bits:  map[string]float64{"8": 8, "16": 8, "64": 6, "128": 3}, // phishing, malware, spam, cracked sites
		terms: "Free below 1,000 users and 250,000 messages a day, but not in products or services that you charge for.", page: "https://surbl.org/usage-policy"},
	{name: "uribl", zone: "multi.uribl.com", ask: "from links", names: "sites",
		bits:  map[string]float64{"2": 6, "4": 1}, // black, grey
		terms: "Free for low volumes. It blocks the queries of heavy users, who need its data feed.", page: "https://www.uribl.com/about.shtml"},
	{name: "dnswl", zone: "list.dnswl.org", ask: "ip",
		codes: map[string]float64{"127.0.*.1": -1, "127.0.*.2": -3, "127.0.*.3": -6}, // low, medium and high trust
		terms: "Free up to 100,000 queries a day, unless you resell it as part of a commercial service.", page: "https://www.dnswl.org/?page_id=110"},
	{name: "mailspike-good", zone: "wl.mailspike.net", ask: "ip",
		codes: map[string]float64{"127.0.0.18": -0.5, "127.0.0.19": -1, "127.0.0.20": -2}, // reputation H3, H4, H5
		terms: mailspikeTerms, page: mailspikePage},
}

// applyPresets completes each DNS list from its preset. The key stays apart from the zone, so that
// no dump shows it.
func (l *File) applyPresets() {
	for i := range l.DNSLists {
		list, path := &l.DNSLists[i], fmt.Sprintf("dns_lists[%d]", i)
		if at := slices.IndexFunc(presets, func(p preset) bool { return p.name == list.Preset }); at >= 0 {
			l.applyPreset(&presets[at], list, path)
			continue
		}
		switch {
		case list.Preset != "":
			var names []string
			for _, p := range presets {
				names = append(names, p.name)
			}
			l.Errorf(path+".preset", `"preset": want %s, got %q%s`, strings.Join(names, ", "), list.Preset, nearest(list.Preset, names))
			fallthrough
		case l.faulty[path+".preset"]: // what it would have set is no further mistake
			l.faulty[path+".name"], l.faulty[path+".zone"], l.faulty[path+".score"] = true, true, true
		}
		isThere := func(key string) bool { return l.isSet(join(path, key)) || l.Faulty(join(path, key)) }
		for _, key := range slices.DeleteFunc([]string{"name", "zone"}, isThere) {
			l.Errorf(path, "key %q is missing", key)
		}
	}
}

// applyPreset gives list the settings of p that were not written.
func (l *File) applyPreset(p *preset, list *DNSList, path string) {
	list.Name = cmp.Or(list.Name, p.name)
	switch {
	case l.isSet(path + ".zone"):
	case list.Key == "" && l.isSet(path+".key"):
		l.Errorf(path+".key", `"key" is empty`) // the public zone has other terms
	case list.Key != "" && p.keyed == "":
		l.Errorf(path+".key", `"key": the list %s has no keys; if you were given a zone of your own, set zone`, p.name)
	case list.Key == "" && p.zone == "" && !l.faulty[path+".key"]:
		l.Errorf(path+".key", `the list %s needs "key"; see %s`, p.name, p.page)
	}
	if list.Key != "" {
		list.Zone = cmp.Or(list.Zone, HostName(p.keyed))
	}
	list.Zone = cmp.Or(list.Zone, HostName(p.zone), HostName(p.keyed))
	if !l.isSet(path + ".ask") {
		list.Ask = strings.Fields(p.ask)
	}
	if !l.isSet(path + ".names") {
		list.Names = cmp.Or(p.names, list.Names)
	}
	if list.Score != nil {
		return // it replaces all scores of the preset
	}
	if p.score != 0 {
		list.Score = new(p.score)
	}
	list.Codes, list.Bits = mergeScores(p.codes, list.Codes), mergeScores(p.bits, list.Bits)
}

// mergeScores returns the scores of both; those of own win.
func mergeScores(preset, own map[string]float64) map[string]float64 {
	if preset == nil {
		return own
	}
	all := maps.Clone(preset)
	maps.Copy(all, own)
	return all
}

package config

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestPresetsPage(t *testing.T) {
	var table strings.Builder
	for _, p := range presets {
		var zones, scores []string
		if p.zone != "" {
			zones = append(zones, "`"+p.zone+"`")
		}
		if p.keyed != "" {
			zones = append(zones, "`KEY."+p.keyed+"`")
		}
		for prefix, all := range map[string]map[string]float64{"": p.codes, "bit ": p.bits} {
			shortFirst := func(a, b string) int {
				return cmp.Or(cmp.Compare(strings.Count(a, "*"), strings.Count(b, "*")), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
			}
			for _, code := range slices.SortedFunc(maps.Keys(all), shortFirst) {
				scores = append(scores, fmt.Sprintf("%s`%s`: %v", prefix, code, all[code]))
			}
		}
		if p.score != 0 {
			scores = append(scores, fmt.Sprint("any: ", p.score))
		}
		fmt.Fprintf(&table, "| [`%s`](%s) | %s | %s | %s | %s |\n", p.name, p.page, strings.Join(zones, ", "), p.ask, strings.Join(scores, ", "), p.terms)
	}
	page, err := os.ReadFile("../docs/checks.md")
	if err != nil || !strings.Contains(string(page), "---|\n"+table.String()+"\n") {
		t.Errorf("docs/checks.md#dns-lists (%v) needs these rows:\n%s", err, &table)
	}
}

func TestWrittenKeysOverrideThePreset(t *testing.T) {
	ip := []string{"ip"}
	for written, want := range map[string]DNSList{
		"preset: spamcop":           {Name: "spamcop", Zone: "bl.spamcop.net", Ask: ip, Names: "both", Score: new(3.0)},
		"preset: spamcop, score: 0": {Name: "spamcop", Zone: "bl.spamcop.net", Ask: ip, Names: "both", Score: new(0.0)},
		"preset: surbl, score: 5":   {Name: "surbl", Zone: "multi.surbl.org", Ask: []string{"from", "links"}, Names: "both", Score: new(5.0)},
		"preset: uribl, bits: {4: 2}": {Name: "uribl", Zone: "multi.uribl.com", Ask: []string{"from", "links"}, Names: "sites",
			Bits: map[string]float64{"2": 6, "4": 2}},
		"preset: uribl, name: u, zone: u.test, ask: [ip], names: both, score: 9": {Name: "u", Zone: "u.test", Ask: ip, Names: "both", Score: new(9.0)},
		"preset: spamhaus-zen, score: 9":                                         {Name: "spamhaus-zen", Zone: "zen.spamhaus.org", Ask: ip, Names: "both", Score: new(9.0)},
	} {
		l := loadText(t, smallFile+"dns_lists: [{"+written+"}]\n")
		for _, got := range []DNSList{l.DNSLists[0], loadText(t, l.Dump(true)).DNSLists[0], loadText(t, l.Dump(false)).DNSLists[0]} {
			if got.Preset = ""; !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %+v, want %+v", written, got, want)
			}
		}
	}
}

func TestKeyOfAListIsNotDumped(t *testing.T) {
	l := loadText(t, smallFile+"dns_lists: [{preset: spamhaus-zen, key: s3cr3t}]\n")
	if got := l.DNSLists[0]; got.Zone != "zen.dq.spamhaus.net" || got.Key != "s3cr3t" {
		t.Errorf("%+v", got)
	}
	if dump := l.Dump(true) + l.Dump(false); strings.Contains(dump, "s3cr3t") {
		t.Error(dump)
	}
}

package addrlist

import (
	"strings"
	"testing"
)

func TestEntriesThatMatchNothing(t *testing.T) {
	for text, want := range map[string]string{
		"talk@lists.club.test": "", "club.groups.io": "", ".co.uk": "", ".za": "", "ann+shop@y.test": "", "talk-bounces+ann=y.test@lists.test": "",
		"192.0.2.0/24": "", "<>": "", "<> 192.0.2.7": "", "Club <club.test>": "", "ann@[192.0.2.1]": "", `"a b"@y.test`: "",
		"ann@partner":                "no_dot",
		"ann@partner.con":            "ending",
		"co.uk":                      "registry .co.uk",
		"*@com.au":                   "registry .com.au",
		"deals77.googlegroups.com":   "list_id deals77@googlegroups.com",
		"<talk.lists.club.test>":     "list_id talk@lists.club.test",
		"prvs=0123abcdef=bo@b.test":  "one_time bo@b.test",
		"SRS0=ab=cd=b.test=bo@f.org": "one_time bo@b.test",

		"List-Id: Talk <talk.lists.club.test>":               "list_id talk@lists.club.test",
		"deals77+bncBDX7Q2K5R4AB@googlegroups.com":           "one_time deals77@googlegroups.com",
		"talk+bounces-45-ann=y.test@lists.test 192.0.2.0/24": "one_time talk@lists.test 192.0.2.0/24",
		"talk-return-432-ann=y.test@lists.test":              "one_time talk@lists.test",
	} {
		found, got := Read(text, Options{List: "block"}), ""
		for _, n := range found.Doubts {
			got += strings.TrimSpace(string(n.Cause) + " " + n.Word)
		}
		if got != want || len(found.Taken) != 1 || found.Err() != nil {
			t.Errorf("%s: %q, want %q; %+v", text, got, want, found)
		}
	}
}

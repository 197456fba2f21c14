package boilerplate

import (
	"slices"
	"strings"
	"testing"
)

func TestKindOf(t *testing.T) {
	for kind, urls := range map[Kind][]string{
		Footer: {"https://aka.ms/o0ukef", "http://www.avg.com", "https://overview.mail.yahoo.com?.src=iOS", "https://go.onelink.me/107872968?pid=InProduct&af_sub3="},
		File:   {"https://1drv.ms/u/s!Ab-1?e=x", "https://firm-my.sharepoint.com/:v:/g/personal/ann_firm_test/Ec0"},
		"": {
			"https://aka.ms/other", "https://aka.ms/o0ukef/../other", "https://aka.ms/o0ukef#x", "https://aka.ms.x.test/o0ukef", "https://aka.ms@x.test/o0ukef",
			"file://aka.ms/o0ukef", "https://lure.onelink.me/107872968", "https://mail.onelink.me/107872968?pid=a&af_web_dp=x",
			"https://mail.onelink.me/107872968?pid=a&af_android_url=https://x.test/", "https://www.avast.com/sig-email?utm_term=https://x.test/",
			"https://drive.google.com/file/d/1k/view?usp=sharing", "https://x.test#-my.sharepoint.com/:v:/g/personal/a/b",
			"https://1drv.ms/o/s!Ab", "https://www.icloud.com/attachment/?u=https%3A%2F%2Fx.test%2F",
		},
	} {
		for _, url := range urls {
			if got := KindOf([]byte(url)); got != kind {
				t.Errorf("%s is %q, want %q", url, got, kind)
			}
		}
	}
}

func TestRemove(t *testing.T) {
	for text, want := range map[string]string{
		"kim -- sent from mail for windows 10 from: ann": "kim from: ann",
		"yahoo mail: search, organize, conquer":          "",
		"sent from yahoo mail for free money":            "for free money",
		"get cash for android":                           "get cash for android",
		"it was sent from my office. -- ":                "it was sent from my office. -- ",
	} {
		if got := string(Remove([]byte(text))); got != want {
			t.Errorf("%q gives %q, want %q", text, got, want)
		}
	}
}

func TestEachRowCanMatch(t *testing.T) {
	for _, row := range splitRows(linkRows) {
		if len(row) != 3 || !slices.Contains([]Kind{Footer, Icon, File, Signature}, Kind(row[0])) {
			t.Errorf("malformed row %q", row)
		}
	}
	for _, row := range splitRows(lineRows) {
		line := strings.ToLower(strings.ReplaceAll(strings.Join(row, " "), "*", "proton mail"))
		if left := Remove([]byte(line)); row[0] != "names" && len(left) > 0 {
			t.Errorf("%q leaves %q", line, left)
		}
	}
}

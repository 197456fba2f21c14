package console

import (
	"cmp"
	"maps"
	"net/url"
	"strings"

	"sluice/tracking"
)

// A tab is a link that shows only the mail with one ending.
type tab struct {
	Ending tracking.Ending // "" for all, and for mail in shadow mode
	Shadow bool
	Path   string
	N      int
	Here   bool
}

// Tabs returns a tab for all mail and one for each ending, with the number of messages. The tab for mail
// that only shadow mode has let through is there if there is any.
func (v *view) Tabs(p *mailPage) []tab {
	at := func(verdict string, t tab) tab {
		fields := url.Values{}
		maps.Copy(fields, p.Query)
		fields.Del("next")
		fields.Del("verdict")
		if verdict != "" || fields.Get("q") != "" { // without one, a bounce finds only refused mail
			fields.Set("verdict", cmp.Or(verdict, "all"))
		}
		t.Path, t.Here = "/mail?"+fields.Encode(), p.Verdict == verdict
		return t
	}
	all := []tab{at("", tab{N: p.All})}
	for _, e := range tracking.Endings {
		all = append(all, at(string(e), tab{Ending: e, N: p.Counts[e]}))
	}
	if t := at("shadow", tab{Shadow: true, N: p.Shadowed}); t.N > 0 || t.Here {
		all = append(all, t)
	}
	return all
}

// IsCounted reports whether the tabs' numbers can be shown. They count only what the pods have in memory,
// so they are too small if the list has older mail from the stores, as after a restart.
func (p *mailPage) IsCounted() bool { return p.All >= len(p.Mail) }

// Older returns the URL of the next page.
func (p *mailPage) Older() string {
	fields := url.Values{}
	maps.Copy(fields, p.Query)
	fields.Set("next", p.Next)
	return "/mail?" + fields.Encode()
}

// wouldHave says what would have happened to a message without shadow mode, and why.
func wouldHave(e tracking.Ending, rule string, o *tracking.Outcome) string {
	why := cmp.Or(tracking.Explain(rule).Why, "a rule here does not allow it")
	if o.Threshold > 0 && rule == o.Rule {
		why = "it looked too much like spam"
	}
	return "Would have been " + strings.Replace(string(e), string(tracking.Waiting), "deferred", 1) + ": " + why
}

// File returns the name of the file that decided about the message, or "".
func (s *story) File() string {
	for _, f := range s.Findings {
		if f.Rule == s.Rule && f.File != "" {
			return f.File
		}
	}
	return ""
}

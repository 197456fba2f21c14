package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"sluice/internal/parse/mailquery"
	"sluice/tracking"
)

// A tab is a link that shows only the mail with one ending.
type tab struct {
	Ending tracking.Ending // "" for all
	Path   string
	N      int
	Here   bool
}

// pathWith returns the path of the list's first page, with pairs of fields and values that replace its own. An empty
// value removes its field.
func (p *mailPage) pathWith(pairs ...string) string {
	fields := url.Values{}
	maps.Copy(fields, p.Query)
	fields.Del("next")
	for pair := range slices.Chunk(pairs, 2) {
		if fields.Set(pair[0], pair[1]); pair[1] == "" {
			fields.Del(pair[0])
		}
	}
	return "/mail?" + fields.Encode()
}

// Tabs returns a tab for all mail and one for each ending, with the number of messages.
func (p *mailPage) Tabs() []tab {
	at := func(e tracking.Ending, n int) tab {
		verdict := string(e)
		if p.Query.Get("q") != "" { // without one, a bounce finds only refused mail
			verdict = cmp.Or(verdict, "all")
		}
		return tab{e, p.pathWith("verdict", verdict, "would", ""), n, p.Verdict == string(e) && p.base.Would == ""}
	}
	all := []tab{at("", 0)}
	for _, e := range tracking.Endings {
		all = append(all, at(e, p.counted.Counts[e]))
		all[0].N += p.counted.Counts[e]
	}
	return all
}

// Forecasts returns a tab for each ending that delivered mail would have had without shadow mode, or nil if all would have
// been delivered.
func (p *mailPage) Forecasts() (all []tab) {
	differs := p.base.Would != "" || p.base.Shadow
	for _, e := range tracking.Endings {
		n := p.counted.Forecasts[e]
		all, differs = append(all, tab{e, p.pathWith("verdict", "", "would", string(e)), n, p.base.Would == e}), differs || n > 0 && e != tracking.Delivered
	}
	if !differs {
		return nil
	}
	return all
}

// IsCounted reports whether the tabs' numbers can be shown: the list must not contradict them.
func (p *mailPage) IsCounted() bool { return p.Tabs()[0].N >= len(p.Mail) }

// TabNumber returns the number of a tab. It ends with "+" if there may be more such mail.
func (v *view) TabNumber(p *mailPage, t tab) string {
	if p.counted.Uncounted {
		return v.Count(t.N) + "+"
	}
	return v.Count(t.N)
}

// Older returns the URL of the next page.
func (p *mailPage) Older() string { return p.pathWith("next", p.Next) }

// Here returns the URL of this page, which is not that of the request if a search was posted.
func (p *mailPage) Here() string { return p.pathWith("next", p.Query.Get("next")) }

// Kept returns the fields that the form for scores passes on.
func (p *mailPage) Kept() map[string]string {
	kept := map[string]string{}
	for _, name := range []string{"rcpt", "from", "verdict", "would", "since", "until", "limit"} {
		kept[name] = p.Query.Get(name)
	}
	kept["q"], _, _ = mailquery.CutScores(p.Query.Get("q"))
	maps.DeleteFunc(kept, func(_, value string) bool { return value == "" })
	return kept
}

// MinScore and MaxScore return the bounds of the search as they are typed, or "".
func (p *mailPage) MinScore() string { return formatBound(p.base.MinScore) }
func (p *mailPage) MaxScore() string { return formatBound(p.base.MaxScore) }

func formatBound(score *float64) string {
	if score == nil {
		return ""
	}
	return strconv.FormatFloat(*score, 'f', -1, 64)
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

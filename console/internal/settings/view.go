package settings

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/tenant/group"
	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/tracking"
)

// The methods of view for the pages of lists and settings.

// An entryTable is one of the two lists.
type entryTable struct {
	Name, Field string
	All         []entry
	MayChange   bool
	View        *view
}

func (v *view) Entries(name, field string, all []entry) entryTable {
	return entryTable{name, field, all, v.Data.(*listPage).MayChange, v}
}

// A gate is the form field of a threshold.
type gate struct {
	Name, Word, Value, Hint string
	Wrong                   bool
}

func (v *view) Gates() []gate {
	page := v.Data.(*SettingsPage)
	var all []gate
	for _, g := range []gate{{Name: "tag", Word: "Tag"}, {Name: "quarantine", Word: "Quarantine"}, {Name: "reject", Word: "Reject"}} {
		if g.Name == "quarantine" && page.Set.Thresholds.Quarantine == nil && !v.pages.quarantines.Holds(page.Owner) {
			continue // any number would be refused
		}
		file, set := *page.File.Thresholds.Named(g.Name), *page.Set.Thresholds.Named(g.Name)
		g.Value = v.Threshold(*page.Typed.Named(g.Name))
		switch {
		case set == nil && file == nil:
			g.Hint = "The same as for everybody"
		case set == nil || file != nil && *set == *file:
			g.Hint = "From the configuration file"
		case file == nil:
			g.Hint = "Changed here"
		default:
			g.Hint = "The configuration file has " + v.Points(*file)
		}
		g.Wrong = page.Wrong != nil && page.Wrong.Field == "thresholds."+g.Name
		all = append(all, g)
	}
	return all
}

// Changed reports whether any threshold is set.
func (v *view) Changed(t policy.Thresholds) bool { return t != policy.Thresholds{} }

// WrongAt reports whether there is an error in the fields of a setting.
func (v *view) WrongAt(setting string) bool {
	wrong := v.Data.(*SettingsPage).Wrong
	return wrong != nil && strings.HasPrefix(wrong.Field, setting)
}

// A scale is the picture below the thresholds. It shows how far mail gets, depending on its points.
// Positions are percentages of its width, or pixels of its height.
type scale struct {
	Label string
	Water []water
	Posts []post
	Dry   float64 // where the water ends; 0: it does not end
}

type water struct{ X, Width, Y, Height float64 }

type post struct {
	Ending tracking.Ending
	X      float64
	Points string
}

// Scale returns the picture of the thresholds in the fields, or nil if there are none.
func (v *view) Scale() *scale {
	t := v.Data.(*SettingsPage).Typed
	most := 0.0
	for _, points := range []*float64{t.Tag, t.Quarantine, t.Reject} {
		if points != nil {
			most = max(most, *points)
		}
	}
	if most == 0 {
		return nil
	}
	s, label := &scale{}, []string{}
	at, bed := 0.0, water{Y: 14, Height: 12}
	for _, gate := range []struct {
		ending tracking.Ending
		points *float64
		bed    water // the water after this gate
	}{{tracking.Marked, t.Tag, water{Y: 17, Height: 9}}, {tracking.Held, t.Quarantine, water{Y: 22, Height: 4}}, {tracking.Refused, t.Reject, water{}}} {
		if gate.points == nil || *gate.points <= 0 {
			continue
		}
		x := math.Round(*gate.points/most*75*10) / 10 // the highest is at three quarters
		s.Water = append(s.Water, water{at, x - at, bed.Y, bed.Height})
		s.Posts = append(s.Posts, post{gate.ending, x, v.Points(*gate.points)})
		label = append(label, web.NameEnding(gate.ending)+" from "+v.Points(*gate.points))
		at, bed = x, gate.bed
	}
	if bed.Height > 0 {
		s.Water = append(s.Water, water{at, 100 - at, bed.Y, bed.Height})
	} else {
		s.Dry = at + 2
	}
	s.Label = "By points: " + strings.Join(label, ", ")
	return s
}

// A count is the number of messages with one ending, under the old thresholds and the new ones.
type count struct {
	Ending        tracking.Ending
	Before, After int
}

func (w *comparison) sum(by map[policy.Action]int, e tracking.Ending) (n int) {
	for action, some := range by {
		if tracking.EndingOf(action) == e {
			n += some
		}
	}
	return n
}

// Counts returns the counts of endings that occur.
func (w *comparison) Counts() (all []count) {
	for _, e := range tracking.Endings {
		if c := (count{e, w.sum(w.Before, e), w.sum(w.After, e)}); c.Before+c.After > 0 {
			all = append(all, c)
		}
	}
	return all
}

// Was and Becomes return a message's ending under the old thresholds and the new ones.
func (d difference) Was() string     { return web.NameEnding(tracking.EndingOf(d.Before)) }
func (d difference) Becomes() string { return web.NameEnding(tracking.EndingOf(d.After)) }

func (v *view) Field(name, word, hint, value string) web.Field {
	f := web.Field{Name: name, Word: word, Hint: hint, Value: value, Wrong: ""}
	if v.WrongAt(name) {
		f.Wrong, f.Value = v.Data.(*SettingsPage).Wrong.Text, v.Call.PostForm.Get(name)
	}
	return f
}

// Text returns a text, or "" if it is not set.
func (v *view) Text(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// Digest returns the times at which digests are sent, as text for their field.
func (v *view) Digest() string {
	return strings.Join(v.Data.(*SettingsPage).Now.Digest.At, ", ")
}

func (v *view) IsDigestFull() bool { return isFull(v.Data.(*SettingsPage).Now.Digest) }

func (v *view) DigestHint() string {
	city := path.Base(cmp.Or(v.Data.(*SettingsPage).Now.Digest.Zone, "UTC"))
	return "Time in " + strings.ReplaceAll(city, "_", " ") + ". Leave it empty to get no digest."
}

// HasZone reports whether the page has a field for the time zone. Pages use that of a tenant or the top level.
func (p *SettingsPage) HasZone() bool { return strings.HasPrefix(p.Owner, policy.TenantOwner) }

// FromFile returns the hint for a list of people, with those who are in the configuration file.
func (v *view) FromFile(people []string) string {
	if len(people) == 0 {
		return "One on each line."
	}
	return "One on each line. From the configuration file: " + strings.Join(people, ", ")
}

// Sensitivities returns the choices for a mailbox. Here is set in the current one.
func (v *view) Sensitivities() (all []sensitivity) {
	now := cmp.Or(v.Data.(*SettingsPage).Now.Sensitivity, "normal")
	for _, s := range sensitivities {
		all = append(all, sensitivity{s.Value, s.Word, s.Hint, s.Value == now})
	}
	return all
}

type sensitivity struct {
	Value, Word, Hint string
	Here              bool
}

// Pairs returns aliases as text for their field, one on each line.
func (v *view) Pairs(m map[string]string) string {
	lines := make([]string, 0, len(m))
	for _, alias := range slices.Sorted(maps.Keys(m)) {
		lines = append(lines, alias+" "+m[alias])
	}
	return strings.Join(lines, "\n")
}

// ReleaseWord returns the word that marks a tenant's released mail, or "" if the reader may not
// see it.
func (v *view) ReleaseWord() string {
	page := v.Data.(*SettingsPage)
	tenant, is := strings.CutPrefix(page.Owner, policy.TenantOwner)
	if !is || v.pages.rights.Over(v.Call.Who, page.Owner) < web.Admin {
		return ""
	}
	return v.pages.Site.ReleaseWord(tenant)
}

// MayAnything reports whether the reader may change any setting of the page.
func (v *view) MayAnything() bool {
	for _, may := range v.Data.(*SettingsPage).May {
		if may {
			return true
		}
	}
	return false
}

// LanguageChoices returns the options of the setting language. Here is set in that of the owner's own level.
func (v *view) LanguageChoices() (all []web.LanguageLink) {
	for _, l := range language.All {
		all = append(all, web.LanguageLink{Language: l, Here: l.Code == v.Data.(*SettingsPage).Set.Language})
	}
	return all
}

// sensitivities are the choices for a mailbox.
var sensitivities = []sensitivity{
	{Value: "relaxed", Word: "Relaxed", Hint: "More mail is delivered, spam as well."},
	{Value: "normal", Word: "Normal", Hint: "The same as for everybody."},
	{Value: "strict", Word: "Strict", Hint: "More mail is held, wanted mail as well."},
}

// Headline names the ending with the largest increase under the other thresholds.
func (w *comparison) Headline() string {
	if len(w.Changed) == 0 {
		return "Nothing would have been different"
	}
	word, n := "", 0
	for _, e := range tracking.Endings {
		if more := w.sum(w.After, e) - w.sum(w.Before, e); more > n {
			word, n = web.NameEnding(e), more
		}
	}
	return strconv.Itoa(n) + " more would have been " + word
}

// IsGroup reports whether an owner is a group.
func (v *view) IsGroup(owner string) bool { return group.IsOwner(owner) }

// HasFactors reports whether the reader can open the page of second factors.
func (v *view) HasFactors() bool { return v.pages.rights.CheckFactors(v.Call) == nil }

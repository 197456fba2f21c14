package settings

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
)

// The methods of view for the pages of lists and settings.

// An entryTable is one of the two lists.
type entryTable struct {
	listPart[entry]
	Name      string
	MayChange bool
	View      *view
}

func (v *view) Entries(name, kind string, all []entry) entryTable {
	return entryTable{v.PartOf(kind, all), name, v.Data.(*listPage).MayChange, v}
}

// Sections returns the tabs of an owner's settings.
func (v *view) Sections(owner string) []section { return v.pages.listSections(v.Call, owner) }

// ForOwner is For that names the owner to users, too: a link in a shared mailbox's digest may have led them to their own.
func (v *view) ForOwner(heading, owner string) string {
	if v.Staff() {
		return v.For(heading, owner)
	}
	return v.Language().Text("{1} for {2}", v.Language().Text(heading), owner)
}

func (v *view) TenantName(owner string) string { return strings.TrimPrefix(owner, policy.TenantOwner) }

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
	return v.pages.backend.ReleaseWord(tenant)
}

// Headline names the ending with the largest increase under the other thresholds.
func (w *comparison) Headline() string {
	switch {
	case w.Messages == 0:
		return "There is no mail to show what would have been different"
	case len(w.Changed) == 0:
		return "Nothing would have been different"
	}
	headline, n := "Some messages would have been treated differently", 0
	for _, e := range tracking.Endings {
		if more := w.sum(w.After, e) - w.sum(w.Before, e); more > n {
			headline, n = strconv.Itoa(more)+" more would have been "+web.NameEnding(e), more
		}
	}
	return headline
}

// IsGroup reports whether an owner is a group.
func (v *view) IsGroup(owner string) bool { return policy.IsGroupOwner(owner) }

// HasFactors reports whether the reader can open the page of second factors.
func (v *view) HasFactors() bool { return v.pages.rights.CheckFactors(v.Call) == nil }

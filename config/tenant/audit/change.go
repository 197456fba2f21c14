package audit

import (
	"context"
	"time"
)

// A Change is a new value for a setting or an entry. "" is a value that is not set.
type Change struct {
	Tenant, Owner, Kind, Name, Before, After string
	// Entries is the number of entries, if it stands for several. Name may then say what became of them.
	Entries int
	// Saved is the time of the last record that was saved with it, or zero. The trail does not have it.
	Saved time.Time
}

func (c Change) fields(ok bool) []any {
	all := []any{"tenant", c.Tenant, "owner", c.Owner, "kind", c.Kind, "name", c.Name, "before", c.Before, "after", c.After, "ok", ok}
	if c.Entries > 0 {
		all = append(all, "entries", c.Entries)
	}
	return all
}

// MaxEntries is the largest number of entries of one kind that get a line each: 20.
const MaxEntries = 20

// Summarise returns changes with one in place of all of a kind that has more than MaxEntries. So a new admin is not
// lost among a thousand aliases.
func Summarise(changes []Change) (fewer []Change) {
	counts := map[string]int{}
	for _, c := range changes {
		counts[c.Kind]++
	}
	at := map[string]int{}
	for _, c := range changes {
		switch i, begun := at[c.Kind]; {
		case counts[c.Kind] <= MaxEntries:
			fewer = append(fewer, c)
		case !begun:
			at[c.Kind] = len(fewer)
			fewer = append(fewer, Change{Tenant: c.Tenant, Owner: c.Owner, Kind: c.Kind, Entries: counts[c.Kind]})
		case fewer[i].Owner != c.Owner:
			fewer[i].Owner = ""
		}
	}
	return fewer
}

type collectorKey struct{}

// Collect returns a context for saving changes, which Note then adds to noted.
func Collect(ctx context.Context, noted *[]Change) context.Context {
	return context.WithValue(ctx, collectorKey{}, noted)
}

// Note hands the changes that are being saved to the caller of Collect, if there is one.
func Note(ctx context.Context, changes ...Change) {
	if noted, ok := ctx.Value(collectorKey{}).(*[]Change); ok {
		*noted = append(*noted, changes...)
	}
}

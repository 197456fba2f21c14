package console

import (
	"slices"
	"strings"

	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/parse/addrlist"
	"sluice/policy"
)

// An intake says what became of text that was added to a list.
type intake struct {
	Taken   []string         `json:"taken,omitempty"`
	LeftOut []imports.Remark `json:"left_out,omitempty"`
	Doubts  []imports.Remark `json:"doubts,omitempty"`
	More    int              `json:"more_left_out,omitempty"` // remarks beyond addrlist.MaxNotes
}

// readList returns the entries in a text for the list of that kind, and adds them and the remarks to r.
func (r *intake) readList(kind, text string) ([]string, error) {
	found, _, err := imports.AdmitText(text, addrlist.Options{For: addrlist.Senders, List: kind})
	if err != nil {
		return nil, err
	}
	entries := found.Texts()
	r.Taken, r.More = append(r.Taken, entries...), r.More+found.More
	for _, n := range found.LeftOut {
		r.LeftOut = append(r.LeftOut, imports.NewRemark(n))
	}
	for _, n := range found.Doubts {
		r.Doubts = append(r.Doubts, imports.NewRemark(n))
	}
	return entries, nil
}

// readItems is readList for a JSON array. A program gets all of its items or an error.
func (r *intake) readItems(kind string, items []string) ([]string, error) {
	before := len(r.LeftOut)
	entries, err := r.readList(kind, strings.Join(items, "\n"))
	if err != nil {
		return nil, err
	}
	for _, left := range r.LeftOut[before:] {
		if left.Cause == addrlist.Title {
			left.Reason = imports.Reasons[addrlist.Word]
		} else if !left.Cause.IsFault() {
			continue
		}
		return nil, web.BadInput(left.Text, left.Reason)
	}
	return entries, nil
}

// Fault returns the first piece that has to be corrected, or nil.
func (r intake) Fault() *imports.Remark {
	if i := slices.IndexFunc(r.LeftOut, func(left imports.Remark) bool { return left.Cause.IsFault() }); i >= 0 {
		return &r.LeftOut[i]
	}
	return nil
}

// faultyText returns the pieces that have to be corrected, one on each line.
func (r *intake) faultyText() string {
	var lines []string
	for _, left := range r.LeftOut {
		if left.Cause.IsFault() {
			lines = append(lines, left.Text)
		}
	}
	return strings.Join(lines, "\n")
}

// FirstTaken returns the entries that the page repeats.
func (r intake) FirstTaken() string {
	if len(r.Taken) > maxTakenShown {
		return strings.Join(r.Taken[:maxTakenShown], ", ") + ", …"
	}
	return strings.Join(r.Taken, ", ")
}

// maxTakenShown is how many of the entries that were taken a page repeats above the lists: 20.
const maxTakenShown = 20

// spellOut returns entries to remove, with those that are not exact as adding them would have read them. It
// ends with the first that is wrong, which saving refuses.
func spellOut(items []string) (entries []string) {
	for _, item := range items {
		if _, err := policy.NormalEntry(item); err != nil {
			if found, _, err := imports.AdmitText(item, addrlist.Options{}); err == nil && found.Err() == nil && len(found.Taken) > 0 {
				entries = append(entries, found.Texts()...)
				continue
			}
			return append(entries, item)
		}
		entries = append(entries, item)
	}
	return entries
}

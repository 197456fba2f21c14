package mail

import (
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
)

// problem returns why the message did not get all that was asked, or "".
func (r reviewed) problem() string {
	switch {
	case r.Error == "" && r.isTooOld:
		return "It is too old to teach the filter."
	case r.Report != nil && (r.Report.IsIdle() || r.Report.Record != nil && r.Report.Ham && r.Report.State == "refuse"):
		return r.Report.Describe(false).Text
	}
	return r.Error
}

// Done returns the keys of the messages that the review has changed.
func (r *review) Done() (keys []string) {
	for _, one := range r.Results {
		if one.problem() == "" || one.Error == "" && one.row.Judged != nil {
			keys = append(keys, one.row.Key)
		}
	}
	return keys
}

// ChangesLists reports whether the review allows or blocks.
func (r *review) ChangesLists() bool { return r.Do == settings.Allow || r.Do == settings.Block }

// MayUndo reports whether there are answers to withdraw.
func (r *review) MayUndo() bool { return !r.ChangesLists() && !r.Undo && len(r.Done()) > 0 }

// Note tells a person what the review has done.
func (r *review) Note() *web.Note {
	sound := slices.DeleteFunc(slices.Clone(r.Results), func(one reviewed) bool { return one.problem() != "" })
	spared := len(slices.DeleteFunc(slices.Clone(r.Results), func(one reviewed) bool { return !one.isSpared }))
	n := &web.Note{}
	switch {
	case len(r.Results) == 0:
		n.Head, n.Text = "Nothing is selected", "Tick the messages first."
	case spared == len(r.Results):
		n.Head = "Nothing was changed."
	case len(r.Done()) == 0:
		n.Head = "That did not work"
	case len(sound) == 0:
		n.Head = "Reviewed"
	default:
		n.Head, n.Text = r.describe(sound)
	}
	n.IsInChanges = r.ChangesLists() && len(sound) > 0
	if n.IsInChanges {
		r.describeLists(n, sound)
	}
	if i := slices.IndexFunc(r.Results, func(one reviewed) bool { return one.problem() != "" }); i >= 0 {
		why := r.Results[i].problem()
		if len(sound) > 0 && !r.Results[i].isSpared {
			why = "As for the others: " + why
		}
		n.Class, n.Text = "soon", strings.TrimSpace(n.Text+" "+why)
		if len(r.Done())+spared < len(r.Results) {
			n.Class = "bad"
		}
	}
	return n
}

func (r *review) describe(sound []reviewed) (head, text string) {
	switch {
	case r.Undo:
		return "Undone", ""
	case r.Do == verdictRight:
		return "Reviewed", ""
	case r.Do == "spam":
		return web.CountMessages(len(sound)) + " reported as spam", describeTags(sound)
	case r.Do == "ham":
		if slices.ContainsFunc(sound, func(one reviewed) bool { return one.row.IsHeld() }) {
			text = "It is delivered only if you press Deliver."
		}
		if slices.ContainsFunc(sound, func(one reviewed) bool { return one.Report != nil && one.Report.StaysTagged }) {
			text = strings.TrimSpace(text + " " + reports.SayStillTagged)
		}
		return web.CountMessages(len(sound)) + " reported as not spam", text
	}
	return "Saved", ""
}

// describeTags says what further mail some reports of spam tag.
func describeTags(sound []reviewed) string {
	var gentle []*reported.Record
	for _, one := range sound {
		if r := one.Report.Record; r != nil && r.Gentle {
			gentle = append(gentle, r)
		}
	}
	if gentle == nil {
		return ""
	}
	return reports.LimitPromise("Copies are marked as spam from now on. Nothing is refused.", gentle...)
}

// describeLists adds to a note what has happened to the lists.
func (r *review) describeLists(n *web.Note, sound []reviewed) {
	var allowed []string
	removed, isNarrowed := 0, false
	for _, one := range sound {
		for _, added := range one.Allowed {
			allowed = append(allowed, added.Entry)
		}
		removed, isNarrowed = removed+len(one.Removed), isNarrowed || one.Narrowed
	}
	if r.AfterBlock != nil {
		n.AddBlock(r.AfterBlock)
	} else {
		n.Text = web.SayAllowed(web.Union(allowed, nil))
	}
	owners := web.NameFirst(r.owners)
	head, holds := "Saved for "+owners, " That applies to "+owners+"."
	if slices.Contains(r.owners, "") {
		head, holds = "Saved for everybody", " That applies to everybody."
	}
	if r.AfterBlock == nil || r.AfterBlock.IsTight() {
		n.Text += holds
	} else { // there the sentence would seem to say for whom it arrives
		n.Head = head
	}
	if isNarrowed {
		n.Class, n.Text = "soon", n.Text+" You may not block more widely."
	}
	if removed > 0 {
		n.Text += " " + web.SayRemoved(removed)
	}
}

// listRows returns the rows that were found. r may be nil, also for the methods below.
func (r *review) listRows() (rows []*tableRow) {
	for i := 0; r != nil && i < len(r.Results); i++ {
		if row := r.Results[i].row; row != nil {
			rows = append(rows, row)
		}
	}
	return rows
}

// Of returns what a row says about the review of its message, or "".
func (r *review) Of(row *tableRow) string {
	if r == nil {
		return ""
	}
	switch i := slices.IndexFunc(r.Results, func(one reviewed) bool { return one.row != nil && one.row.Key == row.Key }); {
	case i < 0:
	case r.Results[i].Error != "":
		return r.Results[i].Error
	case r.Do == settings.Allow:
		return "Its sender is allowed"
	case r.Do == settings.Block:
		return "Its sender is blocked"
	case row.Judged == nil && !r.Undo && r.Results[i].problem() == "":
		return "Reported"
	}
	return ""
}

// OffersDelivery reports whether a row has just been judged as wanted, and may still be held.
func (r *review) OffersDelivery(row *tableRow) bool {
	return r != nil && r.Do == "ham" && !r.Undo && row.IsHeld() && slices.Contains(r.Done(), row.Key)
}

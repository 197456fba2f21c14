package mail

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"sluice/console/internal/web"
	"sluice/filter/reports/origin"
	"sluice/tracking"
	"sluice/tracking/mailquery"
)

// A wave whose text or file changes has few copies. Its other messages mostly share a sender or a new link with those.

// relatedReach is how long before the first copy and after the last one mail counts as related: 6 hours.
const relatedReach = 6 * time.Hour

// addRelated adds to the copies of a wave the ids of related mail.
func (c *Pages) addRelated(q *web.Call, w *wave, owners []string) error {
	copies, err := c.findRowsOf(q, w, tracking.Query{Owners: owners})
	if err != nil {
		return err
	}
	w.noteGaps(copies)
	times, senders := []time.Time{w.time}, map[string]string{}
	for _, m := range w.All {
		if one := w.copyOf(&m); one.ID == w.id || m.Copy.Ticked {
			times, senders[m.Sender()] = append(times, m.Time), (&tableRow{Message: m}).nameSender()
		}
	}
	hours := mailquery.Period{
		Since: slices.MinFunc(times, time.Time.Compare).Add(-relatedReach),
		Until: slices.MaxFunc(times, time.Time.Compare).Add(relatedReach),
	}
	if err := c.addNewLinks(q, w, owners, hours); err != nil {
		return err
	}
	return c.addSendersMail(q, w, tracking.Query{Owners: owners, Since: hours.Since, Until: hours.Until}, senders)
}

// addNewLinks adds the mail that shares a link with the source, unless these owners have had that before some hours.
// Others' mail must not decide it, or the list would tell of that.
func (c *Pages) addNewLinks(q *web.Call, w *wave, owners []string, hours mailquery.Period) error {
	links := w.origin.ListLinks()
	if len(links) == 0 {
		return nil
	}
	step := c.backend.ReportDesk().FindCopies(q.Context(), origin.Search{Parts: &origin.Parts{Links: links}, Time: w.time})
	w.Stored, w.Since, w.Until = step.IsStored, step.Since, step.Until
	w.silent, w.IsPartial = append(w.silent, step.Silent...), w.IsPartial || step.HasMore
	for i := range links {
		having := slices.DeleteFunc(slices.Clone(step.Copies), func(one origin.Copy) bool { return one.Links&(1<<i) == 0 })
		if len(having) == 0 {
			continue
		}
		query := tracking.Query{Owners: owners, Since: step.Since, Until: hours.Since, Limit: 1}
		for _, one := range having {
			query.IDs = append(query.IDs, one.ID)
		}
		earlier, err := c.Mail.Search(q.Context(), query)
		if err != nil {
			return err
		}
		if len(earlier.Mail) == 0 {
			for _, one := range having {
				w.copies[one.ID] = cmp.Or(w.copies[one.ID], one)
			}
		}
	}
	return nil
}

// addSendersMail adds the mail of some senders. Each has the name by which the history finds it.
func (c *Pages) addSendersMail(q *web.Call, w *wave, base tracking.Query, senders map[string]string) error {
	delete(senders, "")
	var r reading
	for _, name := range slices.Compact(slices.Sorted(maps.Values(senders))) {
		r.queries = append(r.queries, tracking.Query{From: name})
	}
	if len(r.queries) > maxQueries {
		r.queries, w.IsPartial = r.queries[:maxQueries], true
	}
	base.Limit, base.Judged = web.MaxRows, true
	results, err := (&search{mail: c.Mail}).runEach(q.Context(), r, base)
	for _, found := range results {
		w.noteGaps(found)
		for i := range found.Mail {
			o := &found.Mail[i]
			if id := cmp.Or(o.Arrival(), o.ID); mayHaveCopies(o) && senders[MessageOf(o).Sender()] != "" {
				w.copies[id] = cmp.Or(w.copies[id], origin.Copy{ID: id})
			}
		}
	}
	return err
}

// noteGaps remembers what a search in the history has left out.
func (w *wave) noteGaps(found tracking.Result) {
	w.silent, w.IsPartial = append(w.silent, web.NameSilentPods(found.Pods)...), w.IsPartial || found.Next != ""
}

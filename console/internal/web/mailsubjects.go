package web

import (
	"context"
	"slices"
	"time"

	"sluice/tracking"
)

// SubjectTime is how long a list waits for the subjects of its rows: 3 s. It is shown without those that come later.
const SubjectTime = 3 * time.Second

// FindSubjects returns the subjects that the history shows p, by the ids of their messages, which may be empty or
// repeated. whole is false if some may be missing.
func (c *Rights) FindSubjects(ctx context.Context, p *Person, ids []string) (subjects map[string]string, whole bool) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" })
	return c.findSubjects(ctx, p, tracking.Query{IDs: ids}, ids, func(o *tracking.Outcome) string { return o.ID })
}

// FindHeldSubjects is FindSubjects for mail that its senders hold for a mailbox, by its keys (policy.HoldKey).
func (c *Rights) FindHeldSubjects(ctx context.Context, p *Person, mailbox string, keys []string) (subjects map[string]string, whole bool) {
	return c.findSubjects(ctx, p, tracking.Query{Rcpt: mailbox, Hold: true, Brief: true}, keys, func(o *tracking.Outcome) string { return o.Hold })
}

func (c *Rights) findSubjects(ctx context.Context, p *Person, q tracking.Query, keys []string, keyOf func(*tracking.Outcome) string) (map[string]string, bool) {
	subjects, missing, whole := map[string]string{}, map[string]bool{}, true
	for _, key := range keys {
		missing[key] = true
	}
	q.Owners, q.Limit = c.OwnersOf(p), 1000
	for len(missing) > 0 {
		found, err := c.conf.Mail.Search(ctx, q)
		for i := range found.Mail {
			if o := &found.Mail[i]; missing[keyOf(o)] {
				subjects[keyOf(o)] = Plain(o.Subject)
				delete(missing, keyOf(o))
			}
		}
		whole = whole && err == nil && NameSilentPods(found.Pods) == nil
		q.Next = found.Next
		if err != nil || q.Next == "" || ctx.Err() != nil {
			break
		}
	}
	return subjects, len(missing) == 0 || whole && q.Next == ""
}

package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"sluice/filter/learning"
	"sluice/policy"
)

// LessonOptions say whose mail a Lesson has, and what it does with it.
type LessonOptions struct {
	// Tenant is the name of the tenant whose mail it is. His examples then count like reports of his users: they are
	// limited to his share, and senders become known to him alone. Empty: an operator speaks for the installation.
	// The caller must have made sure that the person may do that.
	Tenant string
	// Since leaves out mail that arrived earlier: by its topmost Received field, or else its Date. Zero: none is left
	// out. The default of a year is the caller's.
	Since time.Time
	// Undo takes back the examples and known senders that the same messages have made, with the same Tenant.
	Undo bool
}

// A LessonSummary is the result of a Lesson. The console, which cannot import this package, knows it by its other name.
type LessonSummary = learning.Summary

// A Lesson teaches the running proxy from stored mail, message by message:
//
//	BeginLesson, then Add for each message in any order, then Finish; and Close in any case.
//
// It makes examples for the learned score from good mail and spam, and known senders from good and sent mail. It makes
// no fingerprints. Its memory does not grow with the number of messages, and mail flows meanwhile. Nothing changes
// before Finish, so a Lesson that is given up loses and teaches nothing. The same Lesson again changes nothing.
// Give all kinds to one Lesson if you can: it finds misfiled mail by comparing them. It is for one goroutine.
type Lesson struct {
	log    *slog.Logger
	lesson *learning.Lesson
}

// ErrNoTenant is an error of BeginLesson.
var ErrNoTenant = errors.New("there is no such tenant")

// BeginLesson begins a Lesson. The error is ErrNoTenant, learning.ErrOff, or learning.ErrBusy while another Lesson is
// open in this process. Their texts are for people.
func (t *teacher) BeginLesson(o LessonOptions) (*Lesson, error) {
	conf, in := t.site.Config(), t.site.Policy()
	if _, is := t.site.Tenant(o.Tenant); o.Tenant != "" && !is {
		return nil, fmt.Errorf("%w: %q", ErrNoTenant, o.Tenant)
	}
	c := learning.LessonConfig{
		Tenant: o.Tenant, Since: o.Since, Undo: o.Undo, SubjectMark: in.Scope(policy.Mailbox{}).SubjectMark(),
		Hostname: string(conf.Hostname), MostOctets: int(conf.Limits.MaxMessage), Sites: conf.KnownSites, Known: conf.NewKnownSenders(t.pod),
		Pass: t.passToSampler,
	}
	if mark := in.InForce(policy.TenantOwner + o.Tenant).SubjectMark; o.Tenant != "" && mark != nil {
		c.SubjectMark = *mark
	}
	lesson, err := t.learner.BeginLesson(c)
	if err != nil {
		return nil, err
	}
	return &Lesson{t.log, lesson}, nil
}

var errKind = errors.New("want the kind good, spam or sent")

// Add reads one message as it is stored, with the fields and marks of servers and filters, and with any line ends.
// kind is learning.Good, learning.Spam or learning.Sent. name is what the summary calls the message, such as its file;
// it is neither logged nor stored. The caller may reuse message afterwards.
//
// A message that is too old, too large or unreadable is no error: the summary counts it. The error is that of ctx, or
// of another kind.
func (l *Lesson) Add(ctx context.Context, kind learning.Kind, name string, message []byte) error {
	if !isKind(kind) {
		return errKind
	}
	l.lesson.Add(ctx, kind, name, message)
	return ctx.Err()
}

func isKind(k learning.Kind) bool {
	return k == learning.Good || k == learning.Spam || k == learning.Sent
}

// Finish leaves out what is misfiled, puts the rest into force on all pods, and saves it if learned.keep is on. It
// takes some seconds; a little over two minutes if a store hangs. After an error nothing has changed. Call it once.
func (l *Lesson) Finish(ctx context.Context) (LessonSummary, error) {
	s, err := l.lesson.Finish(ctx)
	if err != nil {
		return s, err
	}
	l.log.Info("learned from stored mail", "tenant", l.lesson.Tenant, "undo", l.lesson.Undo,
		"good", s.Taken.Good, "spam", s.Taken.Spam, "changed", s.Changed, "senders", s.Senders)
	return s, nil
}

// Close releases the Lesson's memory, and lets the next one begin. It may be called twice.
func (l *Lesson) Close() { l.lesson.Close() }

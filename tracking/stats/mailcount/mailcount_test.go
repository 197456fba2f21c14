package mailcount

import (
	"context"
	"maps"
	"testing"
	"time"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/tracking/stats"
)

type labels map[string]byte

func (l labels) SetLabel(subject []byte, value byte) { l[string(subject)] = value }
func (l labels) Labels(subjects ...[]byte) (values []byte, _ []time.Duration) {
	for _, s := range subjects {
		values = append(values, l[string(s)])
	}
	return values, nil
}

type to = stream.RecordRecipient

var (
	noon = time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)
	ann  = to{Tenant: "school", Code: 250}
)

func record(verdict stream.Verdict, code int, rule string, recipients ...to) *stream.Record {
	if recipients == nil {
		recipients = []to{ann}
	}
	return &stream.Record{ID: "1", Time: noon, Tenant: "school", Size: 100, Verdict: verdict, Code: code, Rule: rule, Recipients: recipients, Hold: "key"}
}

func with(r *stream.Record, change func(*stream.Record)) *stream.Record {
	change(r)
	return r
}

// finish counts what waits, and returns the school's row.
func finish(r *Recorder) (row stats.Row) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r.Run(ctx)
	if found := r.counter.Read(ctx, []string{"2026-12"}, stats.Selection{Tenant: "school"}).Tables["2026-12"]["school"]; found != nil {
		row = *found
	}
	return row
}

func TestWhatCounts(t *testing.T) {
	type (
		counts = stats.Counts
		rules  = map[string]stats.Stops
	)
	one := counts{stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100}
	held := counts{stats.Spam: 1, stats.Held: 1, stats.Recipients: 1, stats.Bytes: 100}
	unknown, earlier := to{Tenant: "school", Code: 550, Verdict: stream.RefusedByServer}, to{Tenant: "school", Code: 250, Earlier: true}
	warned := func(rule string) func(*stream.Record) {
		return func(r *stream.Record) { r.Findings = []policy.Finding{{Rule: rule}} }
	}
	answered := func(detail string, change func(*stream.Record)) func(*stream.Record) {
		return func(r *stream.Record) {
			r.Engines = []filter.EngineVote{{Name: "llm", Result: "spam", Detail: detail}}
			change(r)
		}
	}
	tagged := func(r *stream.Record) { r.Tagged = true }
	forecast := func(f policy.Forecast) func(*stream.Record) {
		return func(r *stream.Record) { r.Forecast, r.Recipients[0].Forecast = f, &f }
	}
	outgoing := func(r *stream.Record) { r.Direction, r.Relay = policy.Outgoing, "office" }
	for name, c := range map[string]struct {
		record *stream.Record
		want   counts
		rules  rules
	}{
		"delivered":            {record(stream.Delivered, 250, ""), one, nil},
		"spooled":              {record(stream.Spooled, 250, ""), one, nil},
		"one of three unknown": {record(stream.Delivered, 250, "", ann, ann, unknown), counts{stats.Delivered: 1, stats.Recipients: 2, stats.Bytes: 100}, nil},
		"marked": {with(record(stream.Delivered, 250, "r"), func(r *stream.Record) { r.Tagged = true }),
			counts{stats.Spam: 1, stats.Marked: 1, stats.Recipients: 1, stats.Bytes: 100}, nil},
		"from a new sender": {with(record(stream.Delivered, 250, ""), warned("sender.first")),
			counts{stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100, stats.FromNew: 1}, nil},
		"unproven": {with(record(stream.Held, 451, "r"), warned("sender.unproven")),
			counts{stats.Spam: 1, stats.Held: 1, stats.Recipients: 1, stats.Bytes: 100, stats.FromUnproven: 1}, rules{"r": {Held: 1}}},
		"unproven, deferred": {with(record(stream.Deferred, 451, ""), warned("sender.unproven")), counts{stats.Deferred: 1}, nil},
		"in the vault":       {record(stream.Quarantined, 250, "r"), held, rules{"r": {Held: 1}}},
		"at its sender":      {record(stream.Held, 451, "r"), held, rules{"r": {Held: 1}}},
		"after a release":    {record(stream.Delivered, 250, "", to{Tenant: "school", Code: 250, Released: true}), counts{}, nil},
		"named twice":        {record(stream.Delivered, 250, "", to{Tenant: "school", Code: 250}, to{Tenant: "school", Code: 250, Repeated: true}), one, nil},
		"after a lost 250":   {record(stream.Delivered, 250, "", earlier, unknown), counts{}, nil},
		"refused":            {record(stream.Rejected, 550, "r"), counts{stats.Spam: 1, stats.Refused: 1}, rules{"r": {Refused: 1}}},
		"discarded":          {record(stream.Discarded, 250, "r"), counts{stats.Spam: 1, stats.Refused: 1}, rules{"r": {Refused: 1}}},
		"no such mailboxes":  {record(stream.RefusedByServer, 550, "", unknown, unknown), counts{stats.Refused: 1}, rules{"refused_by_server": {Refused: 1}}},
		"refused for one, so all come again": {record(stream.Deferred, 451, "", ann, to{Tenant: "school", Code: 250, Verdict: stream.Rejected}),
			counts{stats.Deferred: 1}, nil},
		"greylisted":         {record(stream.Greylisted, 451, "", to{Tenant: "school", Code: 451}), counts{stats.Deferred: 1, stats.Greylisted: 1}, nil},
		"server is busy":     {record(stream.DeferredByServer, 451, ""), counts{stats.Deferred: 1}, nil},
		"sender left":        {record(stream.Aborted, 0, ""), counts{}, nil},
		"for another tenant": {record(stream.Delivered, 250, "", to{Tenant: "club", Code: 550}, ann), one, nil},
		"our own":            {with(record(stream.Delivered, 250, ""), func(r *stream.Record) { r.Direction = policy.OwnMail }), counts{}, nil},
		"greylisted in shadow mode": {with(record(stream.Delivered, 250, "greylist.new"), func(r *stream.Record) {
			r.Shadow, r.Forecast = policy.Defer, policy.Forecast{Action: policy.Quarantine, Rule: "r", Delay: "greylist.new"}
		}),
			counts{stats.Spam: 1, stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100, stats.WouldHold: 1, stats.WouldDelay: 1}, rules{"r": {Would: 1}}},
		"in shadow mode": {with(record(stream.Delivered, 250, "r"), func(r *stream.Record) { r.Forecast = policy.Forecast{Action: policy.Reject, Rule: "r"} }),
			counts{stats.Spam: 1, stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100, stats.WouldRefuse: 1}, rules{"r": {Would: 1}}},
		"tagged by a model": {with(record(stream.Delivered, 250, "llm.spam"), answered("", tagged)),
			counts{stats.Spam: 1, stats.Marked: 1, stats.Recipients: 1, stats.Bytes: 100, stats.ModelRequests: 1, stats.ModelTags: 1}, nil},
		"rejected for a remembered answer": {with(record(stream.Rejected, 550, "llm.spam"), answered("remembered", func(*stream.Record) {})),
			counts{stats.Spam: 1, stats.Refused: 1, stats.ModelTags: 1}, rules{"llm.spam": {Refused: 1}}},
		"a model's tag, and the server is busy": {with(record(stream.DeferredByServer, 451, "llm.spam"), answered("", tagged)),
			counts{stats.Deferred: 1, stats.ModelRequests: 1}, nil},
		"a model in shadow mode": {with(record(stream.Delivered, 250, "llm.spam"), answered("", forecast(policy.Forecast{Action: policy.Tag, Rule: "llm.spam"}))),
			counts{stats.Spam: 1, stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100, stats.WouldMark: 1, stats.ModelRequests: 1, stats.ModelWouldTag: 1}, nil},
		"a model, but RCPT would have been rejected": {with(record(stream.Delivered, 250, "llm.spam"), answered("", forecast(policy.Forecast{Action: policy.Reject, Rule: "r"}))),
			counts{stats.Spam: 1, stats.Delivered: 1, stats.Recipients: 1, stats.Bytes: 100, stats.WouldRefuse: 1, stats.ModelRequests: 1}, rules{"r": {Would: 1}}},
		"outgoing": {with(record(stream.Delivered, 250, "", to{Code: 250}, to{Code: 250}), outgoing),
			counts{stats.Sent: 1, stats.SentRecipients: 2, stats.SentBytes: 100}, nil},
		"outgoing, refused":   {with(record(stream.Rejected, 550, "r"), outgoing), counts{stats.SentRefused: 1}, nil},
		"outgoing, deferred":  {with(record(stream.DeferredByServer, 451, ""), outgoing), counts{}, nil},
		"stranger at a relay": {with(record(stream.Rejected, 550, ""), func(r *stream.Record) { r.Direction = policy.Outgoing }), counts{}, nil},
	} {
		r := New(stats.New(stats.Config{}), labels{})
		r.Record(c.record)
		if got := finish(r); got.Counts != c.want || !maps.Equal(got.Rules, c.rules) {
			t.Errorf("%s: %v, want %v %v", name, got, c.want, c.rules)
		}
	}
}

func TestHeldMailCountsOnce(t *testing.T) {
	counter, shared := stats.New(stats.Config{}), labels{}
	var row stats.Row
	for range 3 { // pods, or restarts
		r := New(counter, shared)
		for range 5 {
			r.Record(record(stream.Held, 451, "r"))
			r.Record(with(record(stream.Held, 451, "r"), func(r *stream.Record) { r.Hold = "other" }))
		}
		row = finish(r)
	}
	if want := (stats.Counts{stats.Spam: 2, stats.Held: 2, stats.Recipients: 2, stats.Bytes: 200}); row.Counts != want {
		t.Errorf("%v, want %v", row.Counts, want)
	}
}

func TestHeldMailThatPassesCountsOnce(t *testing.T) {
	attempt := func(verdict stream.Verdict, sum byte, names ...string) *stream.Record {
		r := record(verdict, 250, "r")
		r.Sum[0], r.Recipients = sum, nil
		if verdict != stream.Held {
			r.Hold = ""
		}
		for _, name := range names {
			path, err := wire.ParsePath(name + "@school.test")
			if err != nil {
				t.Fatal(err)
			}
			r.Recipients = append(r.Recipients, to{To: path, Tenant: "school", Code: 250})
		}
		return r
	}
	type later = []*stream.Record
	for name, c := range map[string]struct {
		later                 later
		delivered, recipients int64
	}{
		"it passes":               {later{attempt(stream.Held, 1, "ann", "bob"), attempt(stream.Delivered, 1, "ann", "bob")}, 0, 2},
		"for one, then the other": {later{attempt(stream.Spooled, 1, "bob"), attempt(stream.Held, 1, "ann"), attempt(stream.Delivered, 1, "ann")}, 0, 2},
		"into the vault":          {later{attempt(stream.Quarantined, 1, "ann", "bob")}, 0, 2},
		"for a third recipient":   {later{attempt(stream.Delivered, 1, "ann", "eve")}, 1, 3},
		"another message":         {later{attempt(stream.Delivered, 2, "ann")}, 1, 3},
		"the same octets anew":    {later{attempt(stream.Delivered, 1, "ann"), attempt(stream.Delivered, 1, "ann")}, 1, 3},
	} {
		for _, where := range []string{"this pod", "another pod", "this pod without Redis"} {
			counter, shared := stats.New(stats.Config{}), labels{}
			r := New(counter, shared)
			r.Record(attempt(stream.Held, 1, "ann", "bob"))
			switch where {
			case "another pod":
				finish(r)
				r = New(counter, shared)
			case "this pod without Redis":
				finish(r)
				clear(shared)
			}
			for _, rec := range c.later {
				r.Record(rec)
			}
			want := stats.Counts{stats.Spam: 1, stats.Held: 1, stats.Delivered: c.delivered, stats.Recipients: c.recipients, stats.Bytes: 100 * (1 + c.delivered)}
			if got := finish(r).Counts; got != want {
				t.Errorf("%s, on %s: %v, want %v", name, where, got, want)
			}
		}
	}
}

func TestFullQueueLosesNoDelivery(t *testing.T) {
	r := New(stats.New(stats.Config{}), labels{})
	for range maxQueued + 10 {
		r.Record(record(stream.Delivered, 250, ""))
	}
	if n := finish(r).Counts[stats.Delivered]; n != maxQueued+10 {
		t.Errorf("%d are counted", n)
	}
}

func TestCountingDoesNotAllocate(t *testing.T) {
	r, rec := New(stats.New(stats.Config{}), labels{}), record(stream.Delivered, 250, "")
	if n := testing.AllocsPerRun(100, func() { r.Record(rec) }); n > 0 {
		t.Errorf("%g allocations", n)
	}
}

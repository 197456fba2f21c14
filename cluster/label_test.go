package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestLabels(t *testing.T) {
	const day = 24 * time.Hour
	at := time.Now()
	start := func(secrets ...string) *Peer {
		c := Config{Now: func() time.Time { return at }}
		for _, s := range secrets {
			c.Secrets = append(c.Secrets, []byte(s))
		}
		return New(c)
	}
	want := func(p *Peer, subject string, value byte, age time.Duration) {
		t.Helper()
		if values, ages := p.Labels([]byte(subject)); values[0] != value || ages[0].Round(time.Minute) != age {
			t.Errorf("%s has had %d for %v, want %d for %v", subject, values[0], ages[0], value, age)
		}
	}
	dump := func(p *Peer) (records []byte) {
		for part := range p.Dump() {
			records = append(records, part...)
		}
		return records
	}
	restore := func(p *Peer, records []byte, age time.Duration) {
		t.Helper()
		if err := p.Restore(records, age); err != nil {
			t.Fatal(err)
		}
	}

	p := start("one")
	p.KeepLabel([]byte("monthly"), 2)
	p.KeepLabel([]byte("once"), 2)
	for range 3 {
		at = at.Add(31 * day)
		p.KeepLabel([]byte("monthly"), 2)
	}
	want(p, "monthly", 2, 93*day)
	want(p, "once", 0, 0)

	for _, subject := range slices.Repeat([]string{"changed", "changed later"}, 3) {
		p.SetLabel([]byte(subject), 4)
	}
	older := dump(p)
	at = at.Add(day)
	p.SetLabel([]byte("changed"), 3)
	newer := dump(p)

	// All pods start again with another secret, and serve before they have read the dumps.
	at = at.Add(day)
	p = start("two", "one")
	p.KeepLabel([]byte("monthly"), 2)
	p.SetLabel([]byte("changed later"), 3)
	restore(p, newer, day)
	restore(p, older, 2*day)
	want(p, "changed", 3, day)
	want(p, "changed later", 3, 0)

	p = start("one")
	p.KeepLabel([]byte("monthly"), 2)
	p.SetLabel([]byte("changed later"), 3)
	restore(p, older, 2*day)
	restore(p, newer, day)
	want(p, "monthly", 2, 95*day)
	want(p, "changed", 3, day)
	want(p, "changed later", 3, 0)
}

func TestRenewAndRemoveLabel(t *testing.T) {
	const day = 24 * time.Hour
	at, subject := time.Now(), []byte("s")
	p := New(Config{Now: func() time.Time { return at }})
	if p.RemoveLabel(subject); p.Changes() != 0 {
		t.Error("other pods are told of the removal of no label")
	}
	for i, step := range []struct {
		after      time.Duration
		renew, has byte // renew 0: remove
		age        time.Duration
	}{{0, 2, 2, 0}, {30 * day, 2, 2, 30 * day}, {30 * day, 2, 2, 60 * day}, {day, 0, 0, 0}, {day, 2, 2, 0}, {37 * day, 2, 2, 0}} {
		if at = at.Add(step.after); step.renew == 0 {
			p.RemoveLabel(subject)
		} else {
			p.RenewLabel(subject, step.renew)
		}
		if values, ages := p.Labels(subject); values[0] != step.has || ages[0].Round(time.Minute) != step.age {
			t.Errorf("step %d: %d for %v", i, values[0], ages[0])
		}
	}
}

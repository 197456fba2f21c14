package tracking

import (
	"context"
	"testing"
	"time"

	"sluice/mail/sessionid"
)

// A millionDepot has 15 days of history at a million messages a day. To save memory, it has the content only of
// the last day and of one hour two weeks ago; all other objects of allMail are one of these once more.
type millionDepot struct {
	*depot
	any []byte
}

func (d *millionDepot) Get(ctx context.Context, name string) ([]byte, error) {
	data, err := d.depot.Get(ctx, name)
	if err != nil || len(data) > 0 {
		return data, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.octets += len(d.any)
	return d.any, nil
}

// BenchmarkMillionADay searches from a pod that has just started, just before midnight, in a store that takes
// 50 ms for a request. One message in 200 is held, for 20,000 mailboxes; half of these are tried for 5 days.
//
//	go test ./tracking -run '^$' -bench MillionADay -benchtime 1x
func BenchmarkMillionADay(b *testing.B) {
	const days, perDay, heldPerDay, step = 15, 1_000_000, 5000, 24 * time.Hour / 1_000_000
	now := noon.Add(12*time.Hour - time.Minute)
	begin, c := now.AddDate(0, 0, -days).Add(time.Minute), Config{Now: func() time.Time { return now }}
	d := &millionDepot{depot: newDepot("eu")}
	writer := podOn(c, d.depot)
	var oldID string
	for _, span := range [][2]int{{perDay, perDay + perDay/24}, {(days - 1) * perDay, days*perDay - 1000}} {
		for n := span[0]; n < span[1]; n++ {
			o := ordinary(n, begin.Add(time.Duration(n)*step))
			o.ID = id{session: sessionid.New(o.Time), serial: 1}.String()
			switch n {
			case perDay + 10_000:
				oldID = o.ID
			case days*perDay - perDay/24:
				o.From = "recent@partner.test"
			case (days-1)*perDay + 1:
				o.From = "early@partner.test"
			}
			if writer.ring.Add(o); n%20_000 == 0 {
				flush(b, writer)
			}
		}
	}
	for n := range days * heldPerDay {
		at := begin.Add(time.Duration(n) * 24 * time.Hour / heldPerDay)
		for day := 0; day == 0 || day < 5 && n%2 == 0 && n >= day*heldPerDay; day++ {
			writer.ring.held.addHeld(attemptOf(n-day*heldPerDay, days*perDay+5*n+day, at.Add(time.Duration(day))))
		}
		if n%1000 == 0 {
			flush(b, writer)
		}
	}
	writer.HandOver(b.Context())
	tidyAll(b, podOn(c, d.depot))
	real := parseObjects(d.names("tracking/"))
	d.any, _ = d.Memory.Get(b.Context(), real[0].name)
	span := real[0].last - real[0].first + 1
	for at := begin.UnixMilli(); at+span < startOfDay(dayOf(now.UnixMilli())); at += span {
		_ = d.Memory.Put(b.Context(), folder{allMail, dayOf(at + span)}.name(classFull, at, at+span-1, newSerial()), nil)
	}
	b.Logf("%d objects of all mail, %d of held mail", len(d.names("tracking/")), len(d.names("held/")))

	held := Query{Owners: []string{"teacher8@school.test"}, Hold: true, Brief: true, Since: begin, Limit: maxLimit}
	digests := heldOfAll
	digests.Since = now.Add(-50 * time.Hour)
	for _, s := range []struct {
		name      string
		q         Query
		warm, all bool // it is the pod's second search; all pages are read
	}{
		{name: "newest", q: Query{Owners: everybody}},
		{name: "sender of an hour ago", q: Query{Owners: everybody, From: "recent@partner.test"}},
		{name: "sender of 24 hours ago", q: Query{Owners: everybody, From: "early@partner.test"}},
		{name: "id of 14 days ago", q: Query{Owners: everybody, IDs: []string{oldID}}},
		{name: "held for a mailbox", q: held, all: true},
		{name: "held for a mailbox again", q: held, warm: true, all: true},
		{name: "held for digests", q: digests, all: true},
	} {
		b.Run(s.name, func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				l, q, found := podOn(runningFrom(now)), s.q, 0
				if l.archive.Stores = append(l.archive.Stores, d); s.warm {
					pages(b, l, q)
				}
				d.set(50*time.Millisecond, nil)
				b.StartTimer()
				for more := true; more; more = s.all && q.Next != "" {
					r, err := l.Search(b.Context(), q)
					if err != nil || silentOf(r.Pods) != "" {
						b.Fatalf("%+v, %v", r.Pods, err)
					}
					found, q.Next = found+len(r.Mail), r.Next
					b.ReportMetric(now.Sub(r.Since).Hours(), "hours-back")
				}
				b.ReportMetric(float64(found), "found")
				b.ReportMetric(float64(d.count("LIST")), "LISTs")
				b.ReportMetric(float64(d.count("GET held/")), "held-GETs")
				b.ReportMetric(float64(d.count("GET tracking/")), "other-GETs")
				b.ReportMetric(float64(d.octets)/1e6, "MB")
			}
		})
	}
}

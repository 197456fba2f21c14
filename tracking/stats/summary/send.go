package summary

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/shard"
	"sluice/policy/problem"
	"sluice/tracking/stats"
)

const (
	// Summaries are due on Monday at 08:00, and are tried for two days.
	dueHour, window = 8, 48 * time.Hour
	// slot is how long one pod has the work: 10 minutes. It moves on, as one pod may fail to do it.
	slot = 10 * time.Minute
)

// A Reader is a group of people who get the same summary.
type Reader struct {
	Tenant string // stats.All for operators
	Title  string
	To     func() []string // called only while a summary is due
	Zone   *time.Location
	URL    string // of the console; "": there are no links

	HasScanner bool // for viruses
}

// A Sender is one pod's part. All fields are required.
type Sender struct {
	Pods     *cluster.Peer
	Readers  func() []Reader
	Count    func(ctx context.Context, days []string, rows stats.Selection) stats.Result
	Problems func(context.Context) []problem.Problem
	OfTenant func(all []problem.Problem, tenant string) []problem.Problem // see problem.OfTenant
	// Send reports whether the mail need not be sent again.
	Send func(ctx context.Context, to string, s *Summary) bool
	// Keep has the stores keep a change of a register, as tables lose their last minutes at a kill.
	Keep func(ctx context.Context, w persist.Write)

	last time.Time // the last slot that Round has seen
}

// findWeek returns the end of the last whole week of UTC, and when its summary is due in a zone.
func findWeek(now time.Time, zone *time.Location) (monday, due time.Time) {
	monday = now.UTC().Truncate(7 * 24 * time.Hour) // the zero time is a Monday
	return monday, time.Date(monday.Year(), monday.Month(), monday.Day(), dueHour, 0, 0, 0, zone)
}

// Round sends the summaries that are due. Call it every minute.
func (s *Sender) Round(ctx context.Context, now time.Time) {
	begin, pods := now.Truncate(slot), shard.Ready(s.Pods.Members())
	if begin.Equal(s.last) {
		return
	}
	s.last = begin
	if pods.Rank(pods[0], fmt.Sprint("summary ", begin.Unix()), shard.XXH3) > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, begin.Add(slot).Sub(now))
	defer cancel()
	problems := sync.OnceValue(func() []problem.Problem { return s.Problems(ctx) })
	for _, r := range s.Readers() {
		monday, due := findWeek(now, r.Zone)
		if now.Before(due) || now.Sub(due) >= window {
			continue
		}
		write := sync.OnceValue(func() *Summary { return s.write(ctx, r, monday, problems) })
		for _, to := range r.To() {
			key := s.keyOf(r.Tenant, to, monday)
			if _, sent, err := s.Pods.Lookup(ctx, numbering.SummaryRegister, key); err != nil || ctx.Err() != nil {
				return
			} else if sent {
				continue
			}
			// It is noted first. A kill just then costs a summary, whose counts the console has too.
			sum := write()
			s.note(ctx, key, []byte{1})
			if sum != nil && !s.Send(ctx, to, sum) {
				s.note(ctx, key, nil)
			}
		}
	}
}

func (s *Sender) note(ctx context.Context, key [16]byte, value []byte) {
	s.Keep(ctx, persist.Write{Key: key, Value: value, Life: window})
	s.Pods.Put(numbering.SummaryRegister, key, value, window)
}

func (s *Sender) keyOf(tenant, to string, monday time.Time) [16]byte {
	secret := s.Pods.Key("summary")
	mac := hmac.New(sha256.New, secret[:])
	fmt.Fprintln(mac, tenant, to, monday.Unix())
	return [16]byte(mac.Sum(nil))
}

// write returns nil if nothing is known of the week: on a new site, and after a restart without stores, which has also
// forgotten who has had the summary.
func (s *Sender) write(ctx context.Context, r Reader, monday time.Time, problems func() []problem.Problem) *Summary {
	var days []string
	first := monday.AddDate(0, 0, -7)
	for i := range 7 {
		days = append(days, stats.DayOf(first.AddDate(0, 0, i)))
	}
	found := s.Count(ctx, days, stats.Selection{Tenant: r.Tenant})
	week := stats.Sum(r.Tenant, slices.Collect(maps.Values(found.Tables))...)
	if found.Since.After(monday) && week.Counts == (stats.Counts{}) {
		return nil
	}
	sum := &Summary{Reader: r, Monday: monday, Effect: week.Effect()}
	sum.Incomplete = found.Lost || len(found.Silent) > 0 || found.Since.After(first)
	all := problems()
	if r.Tenant != stats.All {
		all = s.OfTenant(all, r.Tenant)
	}
	sum.Problems, sum.More = all[:min(len(all), maxListed)], max(len(all)-maxListed, 0)
	return sum
}

// Package feedback mails staff what their users tell them: requests for quarantined mail, and delivered mail that
// several have reported as spam. In the same rounds it tells a tenant's outside address of an outage of its servers.
//
// Requests and reports are read from the records that exist anyway. A register for each reader says until when he was
// told. Neither is a problem of the status, or any user could trip the monitoring.
package feedback

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/cluster/shard"
)

const (
	// Interval is how often to call Round.
	Interval = 5 * time.Second
	// slot is how long one pod has the work: 30 s. It moves on, as one pod may fail to do it.
	slot = 30 * time.Second
	// spread is the time in which all pods learn of a record or a register: 10 s.
	spread = 10 * time.Second
	// pause lies between two notices to one reader: 30 minutes, so three cover any hour.
	pause = 30 * time.Minute
	// retryPause follows a notice that was deferred, or whose pod died: 5 minutes.
	retryPause = 5 * time.Minute
	// reach is the age of the oldest item that is still told: 5 days, as long as a mail server would try.
	reach = 5 * 24 * time.Hour
	// life is that of a register: 30 days.
	life = 30 * 24 * time.Hour
)

// Pods are this pod and the others, with their registers. *cluster.Peer implements it.
type Pods interface {
	Members() []cluster.Member
	Lookup(ctx context.Context, kind byte, key [16]byte) (value []byte, ok bool, err error)
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
}

// A Sender is one pod's part. All fields but Outages are required.
type Sender struct {
	Source
	Outages *Outages
	Pods    Pods
	Keys    seal.Keys
	Readers func(tenant string) []string
	// Operators get what has bounced at all of a tenant's readers.
	Operators func() []string
	// Send returns the class of the server's reply.
	Send func(ctx context.Context, to string, n Notice) int
	// Keep has the stores keep a change of a register.
	Keep func(context.Context, persist.Write)
	Now  func() time.Time

	last time.Time // the last slot that Round has seen
}

// A progress is the value of a register, big-endian, in microseconds since 1970. A later version may append more.
type progress struct {
	Told    int64 // items up to this time need no notice
	Next    int64 // the register is left alone until this time
	Heard   int64 // Told of the last notice that was delivered
	Bounced int64 // since when notices are rejected; 0: they are not
}

// Round sends the notices that are due.
func (s *Sender) Round(ctx context.Context) {
	now, pods := s.Now(), shard.Ready(s.Pods.Members())
	begin := now.Truncate(slot)
	if begin.Equal(s.last) {
		return
	}
	s.last = begin
	if pods.Rank(pods[0], fmt.Sprint("feedback ", begin.Unix()), shard.XXH3) > 0 {
		return
	}
	until, byReader := now.Add(-spread).UnixMicro(), map[string][]item{}
	for tenant, items := range s.listItems(now.Add(-reach)) {
		items = slices.DeleteFunc(items, func(i item) bool { return i.time > until })
		readers := s.Readers(tenant)
		for _, to := range readers {
			byReader[to] = append(byReader[to], items...)
		}
		unheard := s.listUnheard(ctx, readers, items, until)
		for _, to := range s.Operators() {
			if !slices.Contains(readers, to) {
				byReader[to] = append(byReader[to], unheard...)
			}
		}
	}
	isLate := func() bool { return ctx.Err() != nil || s.Now().Sub(begin) > slot-spread } // the next pod has to know what this one has begun
	for to, items := range byReader {
		if isLate() {
			return
		}
		s.tell(ctx, to, items, until)
	}
	if s.Outages != nil {
		s.tellOutages(ctx, isLate)
	}
}

// listUnheard returns the items that no reader has got, if notices bounce at all of them. None is dated before the
// bounce, as an operator may have been told of later items by then.
func (s *Sender) listUnheard(ctx context.Context, readers []string, items []item, until int64) (unheard []item) {
	var heard, bounced int64
	for _, to := range readers {
		var p progress
		if err := s.read(ctx, s.keyOf(readerPurpose, to), &p); err != nil || p.Bounced == 0 || p.Bounced > until {
			return nil
		}
		heard, bounced = max(heard, p.Heard), max(bounced, p.Bounced)
	}
	for _, i := range items {
		if i.time > heard {
			i.time = max(i.time, bounced)
			unheard = append(unheard, i)
		}
	}
	return unheard
}

// tell sends a reader one notice about the items that are new to him and still open.
func (s *Sender) tell(ctx context.Context, to string, items []item, until int64) {
	key, now := s.keyOf(readerPurpose, to), s.Now()
	var p progress
	err := s.read(ctx, key, &p)
	items = slices.DeleteFunc(items, func(i item) bool { return i.time <= p.Told })
	if err != nil || len(items) == 0 || now.UnixMicro() < p.Next {
		return
	}
	p.Next = now.Add(retryPause).UnixMicro()
	if s.write(ctx, key, p) != nil { // keeps other pods away
		return
	}
	done := progress{Told: until, Heard: p.Heard, Bounced: p.Bounced}
	if n := countOpen(ctx, items); n.Requests+len(n.Waves) > 0 {
		if ctx.Err() != nil {
			return
		}
		switch s.Send(ctx, to, n) {
		case 2:
			done.Heard, done.Bounced = until, 0
		case 5:
			done.Bounced = cmp.Or(p.Bounced, s.Now().UnixMicro())
		default:
			return
		}
		done.Next = now.Add(pause).UnixMicro()
	}
	s.writeLast(ctx, key, done)
}

// read decodes a register into a *progress or an *outage, if there is one.
func (s *Sender) read(ctx context.Context, key [16]byte, into any) error {
	value, found, err := s.Pods.Lookup(ctx, numbering.FeedbackRegister, key)
	if found {
		_, err = binary.Decode(value, binary.BigEndian, into)
	}
	return err
}

func (s *Sender) write(ctx context.Context, key [16]byte, state any) error {
	value, _ := binary.Append(nil, binary.BigEndian, state) // the size is fixed
	soon, cancel := context.WithTimeout(ctx, spread/2)      // a slow store gets it later
	defer cancel()
	s.Keep(soon, persist.Write{Key: key, Value: value, Life: life})
	return s.Pods.Save(ctx, numbering.FeedbackRegister, key, value, life)
}

// writeLast is write after a notice. It outlasts ctx, or a stop would repeat the notice.
func (s *Sender) writeLast(ctx context.Context, key [16]byte, state any) {
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), spread)
	defer cancel()
	_ = s.write(last, key, state) // the stores have it all the same
}

// The purpose of a register's key has the version of its format.
const readerPurpose, outagePurpose = "feedback 1", "outage 1"

func (s *Sender) keyOf(purpose, name string) [16]byte {
	sum := s.Keys.Hash(purpose, name)
	return [16]byte(sum[:16])
}

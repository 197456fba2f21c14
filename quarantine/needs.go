package quarantine

import (
	"context"
	"iter"

	"sluice/cluster"
	"sluice/internal/ui/backend"
	"sluice/internal/ui/remedy"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// Site, Records and Pods are released and cannot grow. This file declares what a Desk needs beyond
// them, and the defaults for implementations that lack some of it.

var (
	_ fullPods    = (*cluster.Peer)(nil)
	_ fullRecords = (*settings.Book)(nil)
)

// needs has the parts of a Config with all the methods that a Desk calls.
type needs struct {
	advising advisingSite           // may be nil
	reports  backend.ReportedCopies // may be nil
	signOuts backend.SignOuts       // may be nil
	requests backend.Requests       // may be nil
	site     backend.DeskSite
	records  fullRecords
	pods     fullPods
	watcher  roundWatcher
}

// A roundWatcher is a Site that shows operators why digests do not leave.
type roundWatcher interface {
	BeginRound()
	// EndRound gets what has held digests up, or nil.
	EndRound(obstacle error)
	// NoteDigest gets whether a server has taken a digest.
	NoteDigest(isTaken bool)
}

type noWatcher struct{}

func (noWatcher) BeginRound()     {}
func (noWatcher) EndRound(error)  {}
func (noWatcher) NoteDigest(bool) {}

// An advisingSite can ask its policy whether an entry would work.
type advisingSite interface{ Adviser() remedy.Adviser }

func needsOf(c Config) (n needs) {
	n.advising, _ = c.Site.(advisingSite)
	n.reports, _ = c.Site.(backend.ReportedCopies)
	n.signOuts, _ = c.Site.(backend.SignOuts)
	n.requests, _ = c.Site.(backend.Requests)
	var full bool
	n.site, full = c.Site.(backend.DeskSite)
	if !full {
		n.site = plainSite{c.Site}
	}
	n.records, full = c.Records.(fullRecords)
	if !full {
		n.records = plainRecords{c.Records}
	}
	n.pods, full = c.Pods.(fullPods)
	if !full {
		n.pods = plainPods{c.Pods}
	}
	n.watcher, full = c.Site.(roundWatcher)
	if !full {
		n.watcher = noWatcher{}
	}
	return n
}

// A plainSite completes a Site. By default, lists are compared with the envelope only, and no domain
// is shared or has had another tenant.
type plainSite struct{ Site }

func (s plainSite) ListedFor(mailbox string, o policy.Origin) policy.Listing {
	if origins, is := s.Site.(OriginSite); is {
		return origins.ListedFor(mailbox, o)
	}
	sender := ""
	if !o.Sender.IsNull() {
		sender = string(o.Sender.AppendAddress(nil))
	}
	return s.Listed(mailbox, sender, o.Peer)
}

func (s plainSite) IsShared(domain string) bool { return SharedBy(s.Site)(domain) }

func (s plainSite) Tenure(owner string) *tracking.Tenure {
	if tenures, is := s.Site.(backend.Tenures); is {
		return tenures.Tenure(owner)
	}
	return nil
}

func (s plainSite) EarlyDigests() bool {
	announcer, is := s.Site.(backend.Announcer)
	return is && announcer.EarlyDigests()
}

func (s plainSite) MayList(mailbox string) bool {
	rights, is := s.Site.(backend.ListRights)
	return !is || rights.MayList(mailbox)
}

type fullRecords interface {
	partialRecords
	listedRecords
}

type partialRecords interface {
	// Incomplete reports whether records may be missing, because no store has answered yet.
	Incomplete() bool
}

type listedRecords interface {
	// All yields the records of a kind. It returns nil if they cannot be listed.
	All(kind string) iter.Seq[settings.Record]
}

// plainRecords complete Records. By default, none is missing, and they cannot be listed.
type plainRecords struct{ Records }

func (r plainRecords) Incomplete() bool {
	partial, is := r.Records.(partialRecords)
	return is && partial.Incomplete()
}

func (r plainRecords) All(kind string) iter.Seq[settings.Record] {
	if listed, is := r.Records.(listedRecords); is {
		return listed.All(kind)
	}
	return nil
}

type fullPods interface {
	callers
	checkedPods
	expectedPods
}

// callers are Pods that can call each other.
type callers interface {
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
}

// checkedPods are Pods that tell a failure from a missing register.
type checkedPods interface {
	Lookup(ctx context.Context, kind byte, key [16]byte) (value []byte, ok bool, err error)
}

// expectedPods are Pods that know how many of them there should be.
type expectedPods interface {
	Expected() int
}

// plainPods complete Pods. By default, they share only registers, which never fail, and no other pod
// is waited for.
type plainPods struct{ Pods }

func (p plainPods) Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	if pods, can := p.Pods.(callers); can {
		return pods.Call(ctx, kind, body, to...)
	}
	return func(func(cluster.Member, []byte) bool) {}
}

func (p plainPods) Handle(kind byte, f func(context.Context, []byte) []byte) {
	if pods, can := p.Pods.(callers); can {
		pods.Handle(kind, f)
	}
}

func (p plainPods) Lookup(ctx context.Context, kind byte, key [16]byte) ([]byte, bool, error) {
	if pods, can := p.Pods.(checkedPods); can {
		return pods.Lookup(ctx, kind, key)
	}
	value, ok := p.Get(kind, key)
	return value, ok, nil
}

func (p plainPods) Expected() int {
	if pods, can := p.Pods.(expectedPods); can {
		return pods.Expected()
	}
	return 1
}

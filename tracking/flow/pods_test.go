package flow

import (
	"context"
	"iter"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/daemon/notice"
	"sluice/policy"
	"sluice/policy/problem"
)

// shared is what a site's pods share, and what outlasts their restarts.
type shared struct {
	pods      []*pod
	labels    map[string]byte
	registers [256]map[[16]byte][]byte
	changed   chan struct{}
	calls     int
	notices   []string // their subjects
}

type pod struct {
	*shared
	watch    *Watch
	notifier *notice.Notifier
	found    []problem.Problem
	name     string
}

// start starts or restarts a pod, which gets the mail from now on.
func (s *site) start(i int) {
	p, keys := &pod{shared: &s.shared, name: string(rune('a' + i))}, seal.New([]byte("secret"))
	p.watch = New(Config{Pods: p, Keys: keys, Keep: func(context.Context, byte, ...persist.Write) {}, HasDNS: func() bool { return s.hasDNS }})
	p.notifier = &notice.Notifier{
		Way: notice.ByWebhook, Pods: p, Keys: keys, Look: func(context.Context) []problem.Problem { return p.found },
		Send: func(_ context.Context, n notice.Notice) bool { s.notices = append(s.notices, n.Subject()); return true },
	}
	if i == len(s.pods) {
		s.pods = append(s.pods, nil)
	}
	s.pods[i], s.Watch = p, p.watch
	s.Load(s.Context())
}

func (p *pod) Members() []cluster.Member {
	all := []cluster.Member{{Name: p.name, State: cluster.Ready}}
	for _, other := range p.pods {
		if other != p {
			all = append(all, cluster.Member{Name: other.name, State: cluster.Ready})
		}
	}
	return all
}

func (p *pod) Call(ctx context.Context, kind byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.pods {
			if other != p && kind == numbering.FlowCall {
				p.calls++
				yield(cluster.Member{}, other.watch.Answer(body))
			} else if other != p {
				yield(cluster.Member{}, other.notifier.Answer(ctx, body))
			}
		}
	}
}

func (*shared) RedisFaults() []cluster.Fault                 { return nil }
func (s *shared) Changed(byte) <-chan struct{}               { return s.changed }
func (s *shared) RenewLabel(subject []byte, value byte)      { s.labels[string(subject)] = value }
func (s *shared) RemoveLabel(subject []byte)                 { delete(s.labels, string(subject)) }
func (s *shared) Get(kind byte, key [16]byte) ([]byte, bool) { return s.registers[kind][key], true }

func (s *shared) Labels(subjects ...[]byte) ([]byte, []time.Duration) {
	return []byte{s.labels[string(subjects[0])]}, nil
}

func (s *shared) Put(kind byte, key [16]byte, value []byte, _ time.Duration) {
	if s.registers[kind] == nil {
		s.registers[kind] = map[[16]byte][]byte{}
	}
	close(s.changed)
	s.registers[kind][key], s.changed = value, make(chan struct{})
}

func (s *shared) ReadAll(_ context.Context, kind byte, f func([16]byte, []byte, time.Duration)) error {
	for key, value := range s.registers[kind] {
		f(key, value, time.Hour)
	}
	return nil
}

func TestDeliveryOnAnotherPodEndsTheTrouble(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(30, 2*time.Second, func(int) { s.send(0, diskFull) })
	s.now = s.now.Add(time.Minute)
	s.want("mail_deferred")
	s.start(1)
	s.want("mail_deferred")
	s.send(0, delivered)
	s.Watch = s.pods[0].watch
	s.want()
	s.calls = 0
	s.start(0)
	if s.want(); s.calls > 0 {
		t.Errorf("a healthy pod has made %d calls", s.calls)
	}
}

func TestUsersAreLostAtARestart(t *testing.T) {
	s := newSite(t, 1, 0)
	if s.HasDelivered(s.now) {
		t.Error("a new site has delivered mail")
	}
	s.repeat(8, time.Second, func(i int) { s.sendTo(i, delivered) })
	if s.start(0); !s.HasDelivered(s.now) {
		t.Error("the restart has made the site new")
	}
	s.repeat(10, 10*time.Second, func(i int) { s.sendTo(i%8, unknown) })
	s.want("waiting mail_refused")
	s.start(0)
	s.now = s.now.Add(48 * time.Hour)
	s.Record(s.makeRecord(0, "Postmaster", delivered), s.policy)
	s.want("User unknown")
	s.sendTo(0, delivered)
	s.want()
}

func TestNewNamesRepairNothing(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(30, 2*time.Second, func(int) { s.send(0, denied) })
	s.want("mail_refused")
	for _, c := range []struct{ domain, want string }{{"t0.test", "mail_refused"}, {"other.test", ""}} {
		var err error
		if s.policy, err = policy.New(policy.Settings{
			Tenants: []policy.Tenant{{Name: "new"}},
			Routes:  []policy.Route{{Name: "new", Tenant: "new", Domains: []string{c.domain}, Servers: []policy.Server{{Address: "shared.test:25"}}}},
		}); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			s.want(strings.Fields(c.want)...)
			s.want(strings.Fields(c.want)...)
			s.start(0)
		}
	}
}

func TestRemovedTenantEndsNoOutageOfOthers(t *testing.T) {
	s := newSite(t, 20, 0)
	s.repeat(20, 3*time.Second, func(i int) { s.send(i, diskFull) })
	s.want("20 of 20 tenants")
	s.policy = newSite(t, 19, 0).policy
	s.want("19 of 19 tenants")
}

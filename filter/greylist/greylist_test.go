package greylist_test

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/greylist"
	"sluice/mail/wire"
	"sluice/policy"
)

// A world has a module with a memory, and a clock.
type world struct {
	t      *testing.T
	module greylist.Module
	time   time.Time
	reach  time.Duration
	hidden bool // a balancer hides the clients
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, time: time.Now(), reach: 48 * time.Hour}
	peer := cluster.New(cluster.Config{Now: func() time.Time { return w.time }})
	w.module = greylist.Module{Memory: memory{peer, w}, Exempt: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
	return w
}

type memory struct {
	*cluster.Peer
	*world
}

func (m memory) Remembers() time.Duration { return m.reach }

// An attempt is one try to deliver a message.
type attempt struct {
	client string
	spf    string // the domain for which SPF passes; empty: none
	from   string
	to     string        // with commas between several
	after  time.Duration // time since the last attempt
	want   string        // the reply, several separated by commas; empty: delivered
}

// An spf module publishes the result of SPF.
type spf struct{ domain string }

func (spf) Name() string { return "spf" }

func (s spf) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	result := "none"
	if s.domain != "" {
		result = "pass"
	}
	filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: result, Domain: s.domain, Authenticates: s.domain != ""})
}

func path(address string) wire.Path {
	local, domain, _ := strings.Cut(address, "@")
	return wire.PathOf(local, domain)
}

// try makes an attempt and returns the reply. At the end of data all recipients share one.
func (w *world) try(a attempt, why policy.GreylistMode, atEnd bool) (words string) {
	w.t.Helper()
	w.time = w.time.Add(a.after)
	chain, err := filter.New(filter.Entry{Module: spf{a.spf}}, w.module.Entry())
	if err != nil {
		w.t.Fatal(err)
	}
	ctx := w.t.Context()
	visit := chain.Visit()
	defer visit.Close()
	visit.Connect(ctx, filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(a.client), 25), Hidden: w.hidden})
	run := visit.Begin(ctx, filter.Envelope{ID: "1", From: path(a.from)})
	defer run.Close()
	var to []filter.Waiting
	var recipients []filter.Recipient
	for one := range strings.SplitSeq(a.to, ",") {
		recipients = append(recipients, filter.Recipient{To: path(one)})
		to = append(to, filter.Waiting{Recipient: recipients[len(recipients)-1], Why: why})
	}
	run.Recipients(ctx, recipients)
	if atEnd {
		run.Open(recipients)
	}
	o := filter.Outcome{Verdict: "delivered"}
	var all []string
	for i, found := range run.Greylist(ctx, to) {
		verdict, text := "delivered", ""
		for _, f := range found {
			if o.Findings = append(o.Findings, f); f.Force == policy.Defer {
				verdict, text = "greylisted", f.Text
			}
		}
		all = append(all, text)
		o.Recipients = append(o.Recipients, filter.RecipientOutcome{To: to[i].To, Verdict: verdict})
	}
	run.Ended(o)
	return strings.Join(all, ",")
}

const (
	five = "Try again in 5 minutes"
	ses  = "0100018c5b3e4a7f-1a2b3c4d-5e6f-4711-abcd-ef1234567890-000000@email.dropbox.test"
)

// Good senders succeed at the second attempt, and are known afterwards. Most cases are problems
// that were reported for other programs.
func TestSenders(t *testing.T) {
	for name, attempts := range map[string][]attempt{
		// schweikert/postgrey#49
		"tries again from another network": {
			{"167.89.93.77", "crunchbase.test", "bounces+1234-ann=y.test@sg.crunchbase.test", "ann@y.test", 0, five},
			{"167.89.104.98", "crunchbase.test", "bounces+1234-ann=y.test@sg.crunchbase.test", "ann@y.test", 5 * time.Minute, ""},
			{"167.89.93.77", "crunchbase.test", "bounces+5678-ann=y.test@sg.crunchbase.test", "ann@y.test", 40 * time.Hour, ""},
		},
		"the DNS fails in between": {
			{"192.0.2.1", "x.test", "joe@x.test", "ann@y.test", 0, five},
			{"192.0.2.2", "", "joe@x.test", "ann@y.test", 5 * time.Minute, ""},
			{"192.0.2.1", "", "eve@x.test", "ann@y.test", 0, five},
			{"192.0.2.2", "x.test", "eve@x.test", "ann@y.test", 5 * time.Minute, ""},
		},
		// schweikert/postgrey#37: a new address for each message
		"has a name for each message": {
			{"54.240.10.219", "", ses, "ann@y.test", 0, five},
			{"54.240.10.220", "", ses, "ann@y.test", 6 * time.Minute, ""},
			{"54.240.10.221", "", "0100018c99999999-00000000-1111-4711-dcba-ef1234567890-000000@email.dropbox.test", "ann@y.test", 40 * time.Hour, ""},
		},
		// schweikert/postgrey#64
		"newsletter, one address a test": {
			{"205.201.134.254", "", "bounce-md_10612303.5adf1f70.v1-0f662aa357fe@systemalerts.test", "ann@y.test", 0, five},
			{"205.201.134.254", "", "bounce-md_10612303.5adf9999.v1-ccccccccc7fe@systemalerts.test", "ann@y.test", 15 * time.Minute, ""},
		},
		// schweikert/postgrey#20: notifications without a sender, from anywhere in a farm
		"notification from a farm": {
			{"40.92.91.10", "mail-db5eur01on0044.outbound.outlook.test", "", "ann@y.test", 0, five},
			{"52.101.68.10", "mail-he1eur01on0047.outbound.outlook.test", "", "ann@y.test", 5 * time.Minute, ""},
		},
		// rspamd/rspamd#1683
		"mailing list": {
			{"194.70.142.36", "", "owner-mutt-users-M25356@mutt.test", "ann@y.test", 0, five},
			{"194.70.142.36", "", "owner-mutt-users-M25356@mutt.test", "ann@y.test", 5 * time.Minute, ""},
			{"194.70.142.36", "", "owner-mutt-users-M25357@mutt.test", "ann@y.test", 48 * time.Hour, ""},
		},
		"signs its reverse-path anew (BATV)": {
			{"192.0.2.1", "", "prvs=4711abcdef=joe@x.test", "ann@y.test", 0, five},
			{"192.0.2.1", "", "prvs=4712fedcba=joe@x.test", "ann@y.test", 5 * time.Minute, ""},
			{"192.0.2.1", "", "prvs=4712fedcba=eve@x.test", "ann@y.test", 0, five},
		},
		"forwards (SRS)": {
			{"192.0.2.1", "", "SRS0=Xy1z=AB=a.test=joe@forward.test", "ann@y.test", 0, five},
			{"192.0.2.1", "", "SRS0=9w8v=AC=a.test=joe@forward.test", "ann@y.test", 5 * time.Minute, ""},
			{"192.0.2.1", "", "SRS1=Qw=first.test==9w8v=AC=a.test=joe@forward.test", "ann@y.test", 48 * time.Hour, ""},
		},
		"IPv6, another address of the network": {
			{"2001:db8::1", "", "joe@x.test", "ann@y.test", 0, five},
			{"2001:db8::ffff:1", "", "joe@x.test", "ann@y.test", 5 * time.Minute, ""},
		},
		"tries too early": {
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", 0, five},
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", time.Minute, "Try again in 4 minutes"},
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", 3 * time.Minute, "Try again in 1 minute"},
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", 59 * time.Second, "Try again in 1 second"},
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", time.Second, ""},
		},
		"somebody else, or to somebody else": {
			{"192.0.2.1", "", "joe@x.test", "ann@y.test", 0, five},
			{"192.0.3.1", "", "joe@x.test", "ann@y.test", 5 * time.Minute, five},
			{"192.0.2.1", "", "eve@x.test", "ann@y.test", 0, five},
			{"192.0.2.1", "", "joe@x.test", "bob@y.test", 0, five},
			{"192.0.2.1", "", "JOE@x.test", "ANN@y.test", 0, ""},
		},
		"from one's own network": {{"10.1.2.3", "", "joe@x.test", "ann@y.test", 0, ""}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for i, a := range attempts {
				if got := w.try(a, policy.GreylistDoubt, true); got != a.want {
					t.Errorf("attempt %d: %q, want %q", i+1, got, a.want)
				}
			}
		})
	}
}

// After 5 messages of 3 domains have come again, nothing from that network is greylisted any more.
func TestKnownNetwork(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		w := newWorld(t)
		n := 0
		for ; n < 20; n++ {
			a := attempt{client: "192.0.2.1", from: fmt.Sprintf("joe@x%d.test", n), to: "ann@y.test"}
			if confirmed {
				a.spf = fmt.Sprintf("x%d.test", n)
			}
			if w.try(a, policy.GreylistDoubt, true) == "" {
				break
			}
			a.after = 5 * time.Minute
			w.try(a, policy.GreylistDoubt, true)
		}
		if n < 5 || n == 20 {
			t.Errorf("confirmed %t: known after %d messages", confirmed, n)
		}
	}
}

// If mail comes again but is refused, its sender does not become known.
func TestRefusedIsNotKnown(t *testing.T) {
	w := newWorld(t)
	a := attempt{client: "192.0.2.1", from: "joe@x.test", to: "ann@y.test"}
	w.module.ObserveOutcome(&filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25")}, &filter.Envelope{From: path(a.from)}, filter.Outcome{
		Verdict: "rejected", Findings: []policy.Finding{{Rule: "greylist.passed"}},
		Recipients: []filter.RecipientOutcome{{To: path(a.to), Verdict: "rejected"}},
	})
	if got := w.try(a, policy.GreylistDoubt, true); got != five {
		t.Errorf("got %q", got)
	}
}

// At the end of data all recipients share one reply, so a sender who has waited for one has waited
// for all. At RCPT each recipient is decided separately.
func TestSeveralRecipients(t *testing.T) {
	for _, atEnd := range []bool{true, false} {
		w := newWorld(t)
		w.try(attempt{client: "192.0.2.1", from: "joe@x.test", to: "ann@y.test"}, policy.GreylistDoubt, atEnd)
		got := w.try(attempt{client: "192.0.2.1", from: "joe@x.test", to: "bob@y.test,ann@y.test", after: 5 * time.Minute}, policy.GreylistDoubt, atEnd)
		if want := map[bool]string{true: ",", false: five + ","}[atEnd]; got != want {
			t.Errorf("at the end %t: %q, want %q", atEnd, got, want)
		}
	}
}

// With an empty memory only doubtful mail is greylisted. Otherwise all mail would have to wait
// after a restart of all pods.
func TestYoungMemory(t *testing.T) {
	w := newWorld(t)
	w.reach = time.Hour
	a := attempt{client: "192.0.2.1", from: "joe@x.test", to: "ann@y.test"}
	if got := w.try(a, policy.GreylistAll, false); got != "" {
		t.Errorf("beyond doubt: %q", got)
	}
	if got := w.try(a, policy.GreylistDoubt, false); got != five {
		t.Errorf("in doubt: %q", got)
	}
	w.reach, a.from = 25*time.Hour, "eve@x.test"
	if got := w.try(a, policy.GreylistAll, false); got != five {
		t.Errorf("a day later: %q", got)
	}
}

// A halfDown memory is a Redis that records triplets, but does not answer about one network.
type halfDown struct {
	memory
	unread string
}

func (halfDown) IsRemote() bool { return true }

func (m halfDown) MaybeKnownEach(subjects [][]byte) (known []bool) {
	for _, s := range subjects {
		known = append(known, m.Known(s) || string(s) == m.unread)
	}
	return known
}

func TestSenderWhoMayBeKnownDoesNotWait(t *testing.T) {
	w := newWorld(t)
	w.module.Memory = halfDown{w.module.Memory.(memory), "192.0.2.0/24"}
	for client, want := range map[string]string{"192.0.2.1": "", "198.51.100.1": five} {
		if got := w.try(attempt{client: client, from: "joe@x.test", to: "ann@y.test"}, policy.GreylistAll, false); got != want {
			t.Errorf("%s: %q, want %q", client, got, want)
		}
	}
}

// If a balancer hides the clients, only senders whose domain is confirmed are greylisted.
func TestHiddenAddresses(t *testing.T) {
	w := newWorld(t)
	w.hidden = true
	for domain, want := range map[string]string{"": "", "x.test": five} {
		if got := w.try(attempt{client: "192.0.2.1", spf: domain, from: "joe@x.test", to: "ann@y.test"}, policy.GreylistDoubt, true); got != want {
			t.Errorf("confirmed %q: %q, want %q", domain, got, want)
		}
	}
}

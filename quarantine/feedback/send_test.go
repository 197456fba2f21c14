package feedback

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/config/settings"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/tracking"
)

// A world has two pods that share their registers, and a third of an earlier version, which does nothing.
type world struct {
	Source
	t       *testing.T
	now     time.Time
	pods    []*Sender
	outages *Outages
	stored  map[[16]byte][]byte
	got     map[string][]Notice
	bounces map[string]bool
	deliver func(to string) bool // nil: all mail is taken
}

var readers = map[string][]string{"school": {"it", "head"}, "firm": {"boss"}, "club": {"ops"}, "shop": {"ops"}}

type names struct{}

func (names) TenantOf(domain string) (string, bool) { return strings.CutSuffix(domain, ".test") }
func (names) Mailbox(address string) string         { return address }
func (names) Addresses(mailbox string) []string     { return []string{mailbox} }
func (names) TenureOf(owner string) tenure.Tenure {
	return tenure.Whole(strings.TrimPrefix(owner, policy.TenantOwner))
}

type pod struct {
	*cluster.Peer
	names []string
}

func (p pod) Members() (all []cluster.Member) {
	for _, name := range p.names {
		all = append(all, cluster.Member{Name: name, State: cluster.Ready})
	}
	return all
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, now: time.Date(2026, 6, 8, 9, 0, 0, 0, time.UTC), stored: map[[16]byte][]byte{}, got: map[string][]Notice{}}
	w.Book, w.Reports, w.Source.TenantOf = settings.Open(settings.Config{Now: w.clock}), &reported.Index{Names: names{}}, names{}.TenantOf
	w.GetHeld = func(_ context.Context, _, id string) (quarantine.Held, error) { // the id says what has become of it
		return quarantine.Held{State: quarantine.State(id)}, map[string]error{"gone": quarantine.ErrGone, "unknown": quarantine.ErrUnknown}[id]
	}
	w.Search = func(_ context.Context, q tracking.Query) (tracking.Result, error) {
		if len(q.IDs) == 0 {
			return tracking.Result{Mail: []tracking.Outcome{{Verdict: "delivered", ReleaseOf: "held"}}}, nil
		}
		return tracking.Result{Mail: []tracking.Outcome{{ID: q.IDs[0], Verdict: q.IDs[0], To: make([]tracking.Recipient, 1)}}}, nil
	}
	w.restart()
	return w
}

func (w *world) clock() time.Time { return w.now }

// restart starts both pods with only what the stores have.
func (w *world) restart() {
	memory := cluster.New(cluster.Config{Now: w.clock})
	for key, value := range w.stored {
		memory.Put(numbering.FeedbackRegister, key, value, life)
	}
	w.pods = nil
	for _, members := range [][]string{{"a", "b", "old"}, {"b", "a", "old"}} {
		w.pods = append(w.pods, &Sender{
			Source: w.Source, Outages: w.outages, Pods: pod{memory, members}, Keys: seal.New([]byte("secret")), Now: w.clock, Send: w.send,
			Readers:   func(tenant string) []string { return readers[tenant] },
			Operators: func() []string { return []string{"ops"} },
			Keep:      func(_ context.Context, one persist.Write) { w.stored[one.Key] = one.Value },
		})
	}
	w.pass(time.Second)
}

func (w *world) send(_ context.Context, to string, n Notice) int {
	if w.bounces[to] {
		return 5
	}
	if w.deliver != nil && !w.deliver(to) {
		return 4
	}
	w.got[to] = append(w.got[to], n)
	return 2
}

func (w *world) pass(d time.Duration) {
	for range d / time.Second {
		w.now = w.now.Add(time.Second)
		for _, p := range w.pods {
			p.Round(w.t.Context())
		}
	}
}

func (w *world) ask(tenant, id string) {
	if err := w.Book.Put(w.t.Context(), settings.Author{Name: ""}, settings.Change{Owner: "ann@" + tenant + ".test", Kind: settings.Ask, Name: id, Value: "yes"}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) report(tenant string, campaign, user int, change ...func(*reported.Record)) {
	r := &reported.Record{
		ID: fmt.Sprint(tenant, campaign, user), Time: w.now, Tenant: tenant, Who: fmt.Sprintf("u%d@%s.test", user, tenant),
		Message: "delivered", Campaigns: []fingerprint.ID{fingerprint.ID(campaign)},
	}
	for _, f := range change {
		f(r)
	}
	w.Reports.Put(r)
}

// want checks the sums of all notices to a reader.
func (w *world) want(to string, notices, requests, waves int) {
	w.t.Helper()
	got := [3]int{len(w.got[to])}
	for _, n := range w.got[to] {
		got[1], got[2] = got[1]+n.Requests, got[2]+len(n.Waves)
	}
	if want := [3]int{notices, requests, waves}; got != want {
		w.t.Errorf("%s has %v notices, requests and waves, want %v", to, got, want)
	}
}

func TestBusyHourOnTwoPods(t *testing.T) {
	w := newWorld(t)
	for i := range 100 {
		tenant := []string{"school", "school", "firm", "club", "shop"}[i%5]
		w.ask(tenant, fmt.Sprint(i))
		w.report(tenant, 1+i/20, i)
		if w.pass(36 * time.Second); i%30 == 0 {
			w.restart()
		}
	}
	w.pass(3 * time.Hour)
	w.want("it", 3, 40, 5)
	w.want("head", 3, 40, 5)
	w.want("boss", 3, 20, 5)
	w.want("ops", 3, 40, 10)
	for _, n := range w.got["boss"] {
		if text := n.Text(""); strings.Count(text, "copies_of=firm") != len(n.Waves) || strings.Contains(text, "@") {
			t.Error(text)
		}
	}
}

func TestQuietSiteWritesNothing(t *testing.T) {
	w := newWorld(t)
	if w.pass(retryPause); len(w.stored) > 0 {
		t.Errorf("%d registers", len(w.stored))
	}
}

func TestOnlyOpenRequestsAreTold(t *testing.T) {
	w := newWorld(t)
	w.ask("firm", "released")
	w.ask("firm", "gone")
	w.pass(retryPause)
	w.want("boss", 0, 0, 0)
	w.ask("firm", "unknown")
	w.pass(retryPause)
	w.want("boss", 1, 1, 0)
}

func TestDeferredNoticeComesAgainOnlyForItsReader(t *testing.T) {
	w := newWorld(t)
	w.deliver = func(to string) bool { return to != "it" }
	w.ask("school", "1")
	w.pass(time.Hour)
	w.want("it", 0, 0, 0)
	w.deliver = nil
	w.restart()
	w.pass(time.Hour)
	w.want("it", 1, 1, 0)
	w.want("head", 1, 1, 0)
}

func TestSlowNoticeIsNotRepeatedByAnotherPod(t *testing.T) {
	w := newWorld(t)
	w.deliver = func(string) bool {
		w.deliver = nil
		w.pass(3 * time.Minute)
		return true
	}
	w.ask("firm", "1")
	w.pass(time.Hour)
	w.want("boss", 1, 1, 0)
}

func TestWhichReportsAreTold(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*reported.Record)
		staffOf string
		want    int
	}{
		"one user":                  {change: func(r *reported.Record) { r.Who = "ann@firm.test" }},
		"not spam":                  {change: func(r *reported.Record) { r.Ham = true }},
		"not delivered":             {change: func(r *reported.Record) { r.Message = "quarantined" }},
		"too short for a campaign":  {change: func(r *reported.Record) { r.Campaigns, r.Text = nil, 7 }, want: 1},
		"released":                  {change: func(r *reported.Record) { r.Message = "held" }, want: 1},
		"only the sender is shared": {change: func(r *reported.Record) { r.Campaigns[0], r.Author = fingerprint.ID(r.Who[1]), "a@x.test" }, want: 1},
		"the sender is shared too":  {change: func(r *reported.Record) { r.Author = "a@x.test" }, want: 1},
		"nothing is shared":         {change: func(r *reported.Record) { r.Campaigns[0] = fingerprint.ID(r.Who[1]) }},
		"known to the staff":        {func(*reported.Record) {}, "firm", 0},
		"known to other staff":      {func(*reported.Record) {}, "school", 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for user := range several {
				w.report("firm", 1, user, c.change)
			}
			w.report(c.staffOf, 1, 9, func(r *reported.Record) { r.Role = reported.Staff })
			w.pass(retryPause)
			w.want("boss", c.want, 0, c.want)
		})
	}
}

func TestOperatorsGetWhatBouncesAtAllAdmins(t *testing.T) {
	w := newWorld(t)
	w.bounces = map[string]bool{"it": true}
	w.ask("school", "1")
	w.pass(time.Hour)
	w.want("ops", 0, 0, 0)
	w.bounces["head"] = true
	w.ask("school", "2")
	w.ask("club", "3")
	w.pass(2 * time.Hour)
	w.want("ops", 2, 2, 0)
}

package status

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/console/backend"
	"sluice/console/internal/mail"
	"sluice/console/internal/overview"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/stats"
)

const (
	// probeWait is how long all tests of the checklist may take together: 20 s.
	probeWait = 20 * time.Second
	// ProbeLife is how long their results are shown before a visit starts them again: 5 minutes.
	ProbeLife = 5 * time.Minute
	// maxSearched is how many messages a search of the checklist returns: 200. maxListed of them are shown: 10.
	maxSearched, maxListed = 200, 10
)

// probes runs the tests of the checklist that ask other machines: in the background, one round at a time, and only
// when somebody looks.
type probes struct {
	running sync.WaitGroup

	mu    sync.Mutex // guards the rest
	last  probeResults
	abort context.CancelFunc // nil: no round is running
}

type probeResults struct {
	ended                               time.Time // zero: there are none
	servers, arrival, records, scanners []backend.Check
	seen                                *shadowSeen
}

// A shadowSeen says what shadow mode has prevented. The numbers are incoming messages of the last 30 days.
type shadowSeen struct {
	Rejected    int64 `json:"rejected"`
	Quarantined int64 `json:"quarantined"`
	Tagged      int64 `json:"tagged"`
	Deferred    int64 `json:"deferred"`
	// Delayed is how many would first have been greylisted or rate-limited. The others count how they would have ended.
	Delayed int64 `json:"delayed"`
	// Correspondents has the newest of those rejected or quarantined that came from people whom the recipient writes to.
	Correspondents []mail.Message `json:"correspondents"`
	// Outgoing has the newest outgoing mail that would have been stopped, such as that of forwarders.
	Outgoing []mail.Message `json:"outgoing"`
	// Incomplete means that a pod or a store has not answered.
	Incomplete bool `json:"incomplete"`

	IsCounted bool `json:"-"` // mail is counted
	Sends     bool `json:"-"` // correspondents can be known
	HasMore   bool `json:"-"` // than the lists have
}

// read returns the last results without waiting. If there are none, or only old ones and those will not do, it starts a round.
func (p *probes) read(c *Pages, domains []string, takesOld bool) probeResults {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !takesOld && c.setup.Now().Sub(p.last.ended).Abs() >= ProbeLife {
		p.last = probeResults{}
	}
	if p.last.ended.IsZero() && p.abort == nil {
		ctx, abort := context.WithTimeout(context.Background(), probeWait)
		p.abort = abort
		p.running.Go(func() {
			found := c.runProbes(ctx, domains)
			abort()
			p.mu.Lock()
			defer p.mu.Unlock()
			p.last, p.abort = found, nil
		})
	}
	return p.last
}

func (p *probes) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = probeResults{}
}

func (p *probes) close() {
	p.mu.Lock()
	if p.abort != nil {
		p.abort()
	}
	p.mu.Unlock()
	p.running.Wait()
}

func (c *Pages) runProbes(ctx context.Context, domains []string) (r probeResults) {
	var all sync.WaitGroup
	records := make([][]backend.Check, len(domains))
	r.servers = make([]backend.Check, len(domains))
	for i, domain := range domains {
		all.Go(func() { r.servers[i] = c.backend.TestRecipients(ctx, domain) })
		all.Go(func() { records[i] = c.testRecords(ctx, domain) })
	}
	all.Go(func() { r.scanners = c.backend.TestScanners(ctx) })
	all.Go(func() { r.arrival = []backend.Check{c.findArrival(ctx)} })
	all.Go(func() { r.seen = c.readShadow(ctx) })
	all.Wait()
	r.records, r.ended = slices.Concat(records...), c.setup.Now()
	return r
}

func (c *Pages) testRecords(ctx context.Context, domain string) (all []backend.Check) {
	tenant, _ := c.backend.TenantOf(domain)
	var found []string
	tested := map[string]bool{}
	for _, r := range c.backend.CheckRecords(ctx, tenant, domain) {
		tested[r.Purpose] = true
		if backend.IsSettled(r.Purpose, r.State, r.Note) {
			found = append(found, r.Purpose)
			continue
		}
		state := cmp.Or(map[string]string{"missing": " is missing. ", "unknown": " is not checked, as the resolver fails. "}[r.State], " needs a change. ")
		check := backend.Check{Text: strings.TrimSpace(r.Purpose + " at " + r.Name + state + r.Note), Link: web.DomainPath(domain)}
		if r.Value != "" && r.State != "unknown" {
			check.Text, check.Copy = check.Text+" Publish this "+r.Type+" record:", r.Value
		}
		all = append(all, check)
	}
	if len(found) > 0 {
		all = append(all, backend.Check{OK: true, Text: "Published for " + domain + ": " + strings.Join(slices.Compact(found), ", ") + ".", Link: web.DomainPath(domain)})
	}
	if !tested["DMARC"] {
		all = append(all, backend.Check{OK: true, Text: "SPF, DKIM and DMARC of " + domain + " are not tested, as its outgoing mail does not pass Sluice."})
	} else if !tested["SPF"] {
		all = append(all, backend.Check{OK: true, Text: "SPF of " + domain + " is not tested, as Sluice does not know from which address its mail leaves."})
	}
	return all
}

// findArrival looks for a message that a client has sent to us, and a server has accepted.
func (c *Pages) findArrival(ctx context.Context) backend.Check {
	found, _ := c.Mail.Search(ctx, tracking.Query{Owners: []string{policy.Everybody}, Verdict: "delivered", Limit: maxSearched}) // the query is valid
	for i := range found.Mail {
		if o := &found.Mail[i]; !o.IsOutgoing() && o.Peer.IsValid() {
			return backend.Check{OK: true, Text: "A message from " + o.Peer.String() + " was delivered.", Link: mail.Message{ID: o.ID}.Path()}
		}
	}
	return backend.Check{Text: "No message has arrived yet. Send yourself one from an account elsewhere, and press “Test again”."}
}

func (c *Pages) readShadow(ctx context.Context) *shadowSeen {
	s := &shadowSeen{Sends: c.backend.Installation().Sends}
	if counter := c.backend.Counter(); counter != nil {
		var days []string
		for i := range overview.DefaultDays {
			days = append(days, stats.DayOf(c.setup.Now().UTC().AddDate(0, 0, i+1-overview.DefaultDays)))
		}
		found := counter.Read(ctx, days, stats.Selection{Tenant: stats.All})
		var total stats.Row
		for _, table := range found.Tables {
			if row := table[stats.All]; row != nil {
				total.Add(row)
			}
		}
		n := overview.CountsOf(&total)
		s.Rejected, s.Quarantined, s.Tagged, s.Deferred, s.Delayed = n.WouldRefuse, n.WouldHold, n.WouldMark, n.WouldDefer, n.WouldDelay
		s.IsCounted, s.Incomplete = true, found.Lost || len(found.Silent) > 0
	}
	s.Outgoing = c.findShadowed(ctx, s, policy.OutgoingRoute, (*tracking.Outcome).IsOutgoing)
	s.Correspondents = c.findShadowed(ctx, s, "replies.", func(o *tracking.Outcome) bool {
		would, _ := o.Would()
		return would != tracking.Waiting && slices.ContainsFunc(o.Findings, func(f tracking.Finding) bool {
			return f.Rule == "replies.known" || f.Rule == "replies.answer"
		})
	})
	return s
}

// findShadowed returns the newest wanted messages that only shadow mode has let through. word narrows the search.
func (c *Pages) findShadowed(ctx context.Context, s *shadowSeen, word string, wants func(*tracking.Outcome) bool) []mail.Message {
	found, err := c.Mail.Search(ctx, tracking.Query{
		Owners: []string{policy.Everybody}, Shadow: true, Words: []string{word}, Since: c.setup.Now().AddDate(0, 0, -overview.DefaultDays), Limit: maxSearched,
	})
	s.Incomplete = s.Incomplete || err != nil || found.Unfinished || slices.ContainsFunc(found.Pods, func(p tracking.Pod) bool { return !p.OK })
	all := []mail.Message{}
	for i := range found.Mail {
		if o := &found.Mail[i]; wants(o) {
			all = append(all, mail.MessageOf(o))
		}
	}
	s.HasMore = s.HasMore || len(all) > maxListed
	return all[:min(len(all), maxListed)]
}

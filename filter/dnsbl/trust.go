package dnsbl

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/mail/dns"
)

const (
	// A list that does not work is probed again after firstPause, 5 s, as name servers are
	// restarted. Each pause is twice the one before, up to longestPause, 5 min.
	firstPause   = 5 * time.Second
	longestPause = 5 * time.Minute
	// leastPause is the least time between two probes of a working list: 1 s.
	leastPause = time.Second
	// clearedSpan is the time for which a list stays in use in spite of missing answers, after a
	// probe has shown that it works: 30 s.
	clearedSpan = 30 * time.Second
)

// A trust records whether a list works.
type trust struct {
	mu      sync.Mutex // guards the rest
	off     bool       // it is not used until a probe succeeds
	told    bool       // off was logged
	probing bool
	probed  time.Time     // start of the last probe
	pause   time.Duration // until the next one, while the list does not work
	cleared time.Time     // when a probe last succeeded after missing answers

	isUnanswered bool // the last probe got no answer of the list, which may be the resolver's fault
	isCutOff     bool // the resolver has been seen down since the list is off
}

// never returns a name that no list may have (RFC 5782 section 5).
func (l *list) never() string {
	if l.asks(IP) {
		return "1.0.0.127" // the address 127.0.0.1
	}
	return "invalid"
}

// neverWords describes the result of never, by whether the list is queried about addresses.
var neverWords = map[bool]string{true: "127.0.0.1", false: `the name "invalid"`}

// works reports whether a list may be used. If not, and it gave no answer, it is probed as often as
// at first: the longer pauses only spare a list that answers wrongly, or that no mail needs.
func (m *Module) works(l *list) bool {
	t := &l.trust
	t.mu.Lock()
	defer t.mu.Unlock()
	if waited := m.now().Sub(t.probed); t.off && (waited >= t.pause || t.isUnanswered && waited >= firstPause) {
		m.probe(l)
	}
	return !t.off
}

// scheduleReview has review called after leastPause, unless that is planned already.
func (m *Module) scheduleReview() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer == nil && m.ctx.Err() == nil {
		m.timer = time.AfterFunc(leastPause, m.review)
	}
}

// review probes each list that is off and whose pause is over, also without mail. The pause ends
// early when the resolver is back. review is repeated while a list is off.
func (m *Module) review() {
	m.mu.Lock()
	m.timer = nil
	m.mu.Unlock()
	isDown := m.isResolverDown()
	for _, l := range m.lists {
		t := &l.trust
		t.mu.Lock()
		if t.off {
			if t.isCutOff && !isDown && !t.probing {
				t.pause, t.isCutOff = 0, false
			}
			if m.now().Sub(t.probed) >= t.pause {
				m.probe(l)
			}
			m.scheduleReview()
		}
		t.isCutOff = t.off && (isDown || t.isCutOff)
		t.mu.Unlock()
	}
}

// isResolverDown reports whether the resolver knows that none of its servers works.
func (m *Module) isResolverDown() bool {
	r, is := m.settings.Resolver.(interface{ Servers() []dns.ServerState })
	return is && !slices.ContainsFunc(r.Servers(), func(s dns.ServerState) bool { return s.Since.IsZero() })
}

// doubt starts a probe of a list. A silent list is not used until the probe succeeds, so that only
// one sender waits for it. If the probe succeeds, the list was only silent about one name. As
// senders can choose such names, further silence is ignored for clearedSpan.
func (m *Module) doubt(l *list, silent bool) {
	t := &l.trust
	t.mu.Lock()
	defer t.mu.Unlock()
	if silent && m.now().Sub(t.cleared) >= clearedSpan {
		t.off = true
	}
	if silent || m.now().Sub(t.probed) >= leastPause {
		m.probe(l)
	}
}

// believes reports whether a list's answer about a name can be believed. It cannot if the list has
// everything. Only an answer that can harm is worth the query for a decoy.
func (m *Module) believes(ctx context.Context, l *list, name string, a answer) bool {
	e := entry{name, a.code}
	if l.refuted.has(e, m.now()) {
		return false
	}
	r := m.askControl(ctx, l, l.never())
	if r == isClean && a.score >= 0 {
		r = m.confirmEntry(ctx, l, e)
	}
	if r == isListed {
		l.refuted.add(e, m.now().Add(refutedSpan))
	}
	return r == isClean
}

// askControl returns what a list says about a name which no list may have.
func (m *Module) askControl(ctx context.Context, l *list, name string) result {
	switch found, err := m.settings.Resolver.LookupList(ctx, name+"."+l.Zone); {
	case len(found) > 0:
		m.doubt(l, false)
		return isListed
	case err == nil:
		return isError
	default:
		return failed(err).result
	}
}

// probe starts a probe of a list, unless one is running. The caller must hold l.trust.mu.
func (m *Module) probe(l *list) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !l.trust.probing && m.ctx.Err() == nil {
		l.trust.probing, l.trust.probed = true, m.now()
		m.running.Go(func() { m.tell(l, m.problem(m.ctx, l)) })
	}
}

// problem tests a list. The result has an empty code if the list works.
func (m *Module) problem(ctx context.Context, l *list) (p answer) {
	defer func() {
		if recover() != nil {
			panics.Inc()
			p = answer{result: isError, code: "panic"}
		}
	}()
	ctx, cancel := m.limited(ctx)
	defer cancel()
	for _, test := range []struct{ name, says string }{
		// A new name each time, so that the answer is not cached, and in the form of real queries.
		{hashes[l.Hash](strings.ToLower(rand.Text())), "lists whatever it is asked about"},
		{l.never(), "lists " + neverWords[l.asks(IP)] + ", which no list has"},
		{l.makeDecoy(), "lists whatever it is asked about"},
	} {
		found, err := m.settings.Resolver.LookupList(ctx, test.name+"."+l.Zone)
		p := failed(err)
		p.isUnanswered = err != nil
		if err == nil {
			p = l.readAll(found)
			if p.result == isListed || p.result == isClean {
				p = answer{result: isError, code: test.says}
			}
		}
		if p.code != "" {
			return p
		}
	}
	return answer{}
}

// tell stores the result of a probe, and logs a change.
func (m *Module) tell(l *list, problem answer) {
	t := &l.trust
	t.mu.Lock()
	defer t.mu.Unlock()
	t.probing = false
	if m.ctx.Err() != nil {
		return // the next module makes its own probe
	}
	works := problem.code == ""
	if t.off && !t.told && works {
		t.cleared = m.now()
	}
	t.off = !works
	if t.off {
		l.counts[problem.result].Inc()
		t.pause, t.isUnanswered = min(max(2*t.pause, firstPause), longestPause), problem.isUnanswered
		m.scheduleReview()
	} else {
		t.pause = 0
	}
	if t.off == t.told {
		return
	}
	t.told = t.off
	off := 0.0
	if t.told {
		off = 1
		m.settings.Log.Warn("DNS list does not work and is not asked for now", "list", l.Name, "reason", problem.code)
	} else {
		m.settings.Log.Info("DNS list works again", "list", l.Name)
	}
	metrics.GetOrCreateGauge(offMetric(l.Name), nil).Set(off)
}

func offMetric(name string) string { return fmt.Sprintf("sluice_dnsbl_off{list=%q}", name) }

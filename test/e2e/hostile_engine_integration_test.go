//go:build integration

package e2e

import (
	"slices"
	"testing"

	"sluice/filter/antivirus"
	"sluice/policy"
	"sluice/test/clitest"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// TestHostileClamd scans EICAR in every container and encoding with a real
// clamd: all of it is found or refused. With the feed "needed" clamd finds
// whatever it finds with "both". What it misses in the raw message is only
// logged, as that depends on how clamd was built.
func TestHostileClamd(t *testing.T) {
	smtptest.Unraced(t, "one message after the other, as in TestHostileLive")
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, hostile.EICAR(), "")
	var leaves, both, needed, beyond, raw map[string]*judgement
	t.Run("feeds", func(t *testing.T) { // returns when all have ended
		for _, f := range []struct {
			name   string
			judged *map[string]*judgement
			feed   antivirus.Feed
			beyond bool
		}{
			{"leaves", &leaves, antivirus.FeedLeaves, false},
			{"both", &both, antivirus.FeedBoth, false},
			{"needed", &needed, antivirus.FeedNeeded, false},
			{"needed beyond the window", &beyond, antivirus.FeedNeeded, true},
			{"raw", &raw, antivirus.FeedRaw, false},
		} {
			t.Run(f.name, func(t *testing.T) {
				t.Parallel()
				*f.judged = clamdJudges(t, clamd.Addr, f.feed, f.beyond)
			})
		}
	})
	lost := 0
	for _, c := range hostile.Cases() {
		name := caseName(&c)
		if c.Want.Found && c.Want.Or == nil {
			for _, j := range []*judgement{leaves[name], both[name], needed[name], beyond[name]} {
				if j.Action != policy.Reject {
					judge(t, name, []string{"passes clamd"})
				}
			}
		}
		if both[name].convicted() && !(needed[name].convicted() && beyond[name].convicted()) {
			t.Errorf("%s: not found by what is needed", name)
		}
		if both[name].convicted() && !raw[name].convicted() {
			lost++
		}
	}
	t.Logf("by the message and its doubtful parts clamd misses %d", lost)
}

// convicted reports whether an engine found something.
func (j *judgement) convicted() bool {
	return slices.ContainsFunc(j.findings, func(f policy.Finding) bool { return f.Rule == antivirus.RuleInfected })
}

// clamdEngine returns the antivirus module with one clamd, which gets this feed.
func clamdEngine(t *testing.T, addr string, feed antivirus.Feed) *antivirus.Module {
	t.Helper()
	m, err := antivirus.New(antivirus.Settings{Engines: []antivirus.EngineSettings{
		{Name: "clamav", Addresses: []string{addr}, Feed: feed},
	}})
	if err != nil {
		t.Fatal(err)
	}
	m.Succeed(nil)
	return m
}

// clamdJudges scans each case by all modules and a clamd with this feed, inside
// the window or beyond it.
func clamdJudges(t *testing.T, addr string, feed antivirus.Feed, beyond bool) map[string]*judgement {
	m := clamdEngine(t, addr, feed)
	defer m.Retire()
	s := newHostileScanner(t, m)
	s.overflow = beyond
	all := map[string]*judgement{}
	for _, c := range hostile.Cases() {
		all[caseName(&c)] = s.scan(t, c.Message)
	}
	m.Wait()
	return all
}

// TestHostileClamdLive sends every case over the network to a proxy with a
// clamd. Inside the window and beyond it, the outcome is that of the scan.
func TestHostileClamdLive(t *testing.T) {
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, hostile.EICAR(), "")
	m := clamdEngine(t, clamd.Addr, antivirus.FeedDefault)
	t.Cleanup(func() { m.Retire(); m.Wait() })
	for name, window := range map[string]int64{"window": 256 << 10, "one octet": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, s := startFront(t, m, window, nil), newHostileScanner(t, m)
			for _, c := range hostile.Cases() {
				if !smtptest.Race || len(c.Message) <= clitest.RaceMessage && c.Row%3 == 0 {
					sendCase(t, f, s, &c)
				}
			}
		})
	}
}

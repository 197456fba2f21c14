//go:build integration

package e2e

import (
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// peerRows are like togetherRows, but need an S3 or an LDAP server.
var peerRows = []togetherRow{
	{"release from the vault", (*together).releaseFromVault},
	{"waiting mail", (*together).spoolMail},
	{"a tenant's token, client and key", (*together).provideForTenant},
	{"directory", (*together).followDirectory},
}

func TestPodsTogetherWithPeers(t *testing.T) {
	runWays(t, map[string]*smtptest.RedisSetup{"mesh": nil, "redis": {}})
}

// runWays runs all rows for some ways in which pods share data, each with its Redis. Nil: they are a mesh. Unlike in
// TestPodsTogether, the pods that stop have what all earlier rows left.
func runWays(t *testing.T, ways map[string]*smtptest.RedisSetup) {
	smtptest.Long(t)
	t.Parallel()
	var all sync.WaitGroup // they mostly wait, so they share one of the places for parallel tests
	for way, setup := range ways {
		all.Go(func() {
			t.Run(way, func(t *testing.T) {
				rows := slices.Concat(togetherRows...)
				if setup == nil {
					runRows(t, nil, slices.Insert(rows, len(rows)-1, peerRows...))
					return
				}
				runRows(t, smtptest.StartRedisWith(t, *setup), slices.Insert(rows, len(rows)-1, slices.Concat(ownPodRows, peerRows)...))
			})
		})
	}
	all.Wait()
}

// While Redis fails, pods keep what they know, claim nothing, and say so. Afterwards they catch up.
func TestPodsWhileRedisFails(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	g := startTogether(t, smtptest.StartRedis(t))
	spam := mailOf("a@report.test", "reported", lure)
	fails := func(reason string, args ...string) {
		t.Helper()
		if code, out := g.command(0, spam, args...); code == 0 || !strings.Contains(out, reason) {
			t.Errorf("%q: %d %s", args, code, out)
		}
	}
	g.redis.Do("CONFIG SET maxmemory 1")
	fails("OOM", "list", "add", "block", "full.test")
	reportBy(t, g.members[0].admin, spam, "--as", "spam") // a full Redis still takes reports
	g.awaitProblem(1, "maxmemory")
	g.redis.Do("CONFIG SET maxmemory 0")

	checkKnown := g.knowWhileRedisFails()
	g.mustCommand(0, "list", "add", "block", "long.test")
	g.mustCommand(0, "list", "add", "block", "brief.test", "--for", "3s")
	others := []string{g.name(1), g.name(2)}
	g.redis.Signal(syscall.SIGKILL)
	g.awaitProblem(0, "Redis does not answer")
	g.awaitProblem(1, "Redis does not answer") // until then it waits for redis_wait, which is long here
	checkKnown()
	g.awaitReply("250 ", 0, "a@brief.test", "b@y.test", "its entry has ended")
	g.wantReply("5", 0, "a@long.test", "b@y.test", "its entry has not")
	fails("Redis does not work", "list", "add", "block", "down.test")
	fails("Redis does not work", "list", "remove", "long.test")
	fails("Redis does not work", "report", "--as", "spam", "--undo", "-")
	if reply := sendBy(t, g.members[0].smtp, "a@report.test", "b@y.test", mailOf("a@report.test", "2", changedLure)); reply[0] != '5' {
		t.Errorf("reported mail: %s", reply)
	}
	if _, silent := g.search(0, "a@long.test"); !slices.Contains(silent, others[0]) || !slices.Contains(silent, others[1]) {
		t.Errorf("a search misses %q, want %q", silent, others)
	}

	g.api(0, "POST /lists/b@y.test", `{"add": {"block": ["meanwhile.test"]}}`, nil)
	g.redis.Start()
	g.awaitReply("5", 1, "a@meanwhile.test", "b@y.test", "blocked")
	g.await("a page without Redis", func() bool {
		return !slices.ContainsFunc(g.status(0).Problems, func(p problem.Problem) bool { return strings.Contains(p.What, "Redis") })
	})
	stopPods(g.pods)
}

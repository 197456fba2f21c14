//go:build integration

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// Lists stay in force while a Redis Cluster evicts them, is emptied, loses a shard and dies, also on a pod that starts then.
func TestI4FaultsOfRedisCluster(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	redis := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3})
	g := startManyTogether(t, 2, redis, strings.Replace(togetherSettings, "reject: 30", "reject: 11", 1)+
		storeSecret+fmt.Sprintf("stores: [{name: disk, url: %q}]\n", "file://"+t.TempDir()))
	const entries = 8 // some on each shard
	for i := range entries {
		g.mustCommand(0, "list", "add", "allow", fmt.Sprintf("friend%d.test", i))
		g.awaitReply("250 ", 1, fmt.Sprintf("a@friend%d.test", i), "b@y.test", "offer")
	}
	check := func(fault string) {
		t.Log(fault)
		for pod := range g.pods {
			g.command(pod, "", "list", "add", "block", fault+".test") // if it works, the pod has read the lists anew
			for i := range entries {
				g.wantReply("250 ", pod, fmt.Sprintf("a@friend%d.test", i), "b@y.test", fmt.Sprint("offer ", fault, pod))
			}
			g.wantReply("5", pod, "a@stranger.test", "b@y.test", "offer "+fault)
		}
	}
	for _, node := range redis.Nodes {
		node.Do(`EVAL "for _, key in ipairs(redis.call('KEYS', 'sluice:r:{???}\x10*')) do redis.call('DEL', key) end" 0`)
	}
	check("evicted")
	for _, node := range redis.Nodes {
		node.Do("FLUSHALL")
	}
	check("emptied")

	redis.Nodes[2].Signal(syscall.SIGKILL)
	g.awaitProblem(0, "A shard of Redis")
	for i := range entries {
		foe := fmt.Sprintf("foe%d.test", i)
		if code, out := g.command(0, "", "list", "add", "block", foe); code == 0 {
			g.wantReply("5", 0, "a@"+foe, "b@y.test", "hello")
		} else if !strings.Contains(out, "not in force yet") {
			t.Errorf("%s: %s", foe, out)
		}
	}
	for i := range entries {
		g.awaitReply("5", 1, fmt.Sprintf("a@foe%d.test", i), "b@y.test", "hello")
	}
	check("shard")

	redis.Nodes[0].Signal(syscall.SIGKILL)
	redis.Nodes[1].Signal(syscall.SIGKILL)
	g.stop(1, syscall.SIGKILL)
	g.start(1)
	check("restart")
}

//go:build integration

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// sendToMany sends one message from an address of loopback to some recipients, with or without pipelined RCPTs, and returns the last reply.
func sendToMany(t testing.TB, smtp, client, from, subject string, recipients int, pipelined bool) string {
	c := smtptest.Dial(t, smtp, client)
	defer c.Quit()
	c.Hello()
	c.Do("MAIL FROM:<" + from + ">")
	var lines []string
	for i := range recipients {
		lines = append(lines, fmt.Sprintf("RCPT TO:<to%d@y.test>", i))
	}
	if pipelined {
		c.Write(strings.Join(lines, "\r\n") + "\r\n")
	}
	for _, line := range lines {
		if !pipelined {
			c.Send(line)
		}
		c.Want("250 *")
	}
	return c.Data(strings.Replace(mailOf(from, from, "Good morning.\r\n"), "Subject: news", "Subject: "+subject, 1))
}

// A stage of a transaction costs the same round trips to Redis for any number of recipients.
func TestRedisRoundTrips(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	g := startManyTogether(t, 2, smtptest.StartRedis(t), "relay: {clients: [{name: office, networks: [192.0.2.1]}]}\n"+
		strings.Replace(togetherSettings, `mode: "off", delay: 1s`, "mode: doubt", 1))
	sent := 0
	// The pod counts, since on the wire its look-ups mingle with its writes. Labels are left out here: the statistics
	// read them later, for several messages at once.
	count := func(reply, subject string, recipients int, pipelined bool) int {
		const lookups = `sluice_cluster_engine_lookups_total{kind="(?:greylist|known|reputation|register)"`
		sent++
		before := g.sumMetric(lookups)
		if got := sendToMany(t, g.members[0].smtp, "127.0.0.1", fmt.Sprintf("a@from%d.test", sent), fmt.Sprint(subject, sent), recipients, pipelined); !strings.HasPrefix(got, reply) {
			t.Fatalf("%s, want %s", got, reply)
		}
		return int(g.sumMetric(lookups) - before)
	}
	for _, c := range []struct {
		reply, subject string
		one            int
	}{{"250 ", "plain", 3}, {"451 4.7.1 [greylist.", "odd", 5}, {"451 ", "offer", 5}} {
		got := [3]int{count(c.reply, c.subject, 1, true), count(c.reply, c.subject, 50, true), count(c.reply, c.subject, 50, false)}
		// RCPTs are taken in groups of limits.unknown_recipients, so 50 make three.
		if want := [3]int{c.one, c.one + 2, c.one + 49}; got != want {
			t.Errorf("%s: round trips for one recipient, 50 pipelined ones and 50 single ones: %v, want %v", c.subject, got, want)
		}
	}
	if n := g.sumMetric(`sluice_cluster_engine_lookups_total{kind="label"`); n > float64(sent) {
		t.Errorf("%v round trips for the labels of %d messages", n, sent)
	}
}

// The keys of the file reach a Redis with TLS, and a renewed certificate is used without a restart.
func TestRedisWithTLS(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	ca := smtptest.TheCA()
	redis := smtptest.StartRedisWith(t, smtptest.RedisSetup{TLS: ca})
	roots, pair := filepath.Join(t.TempDir(), "ca.pem"), smtptest.KeyPairFile(t, smtptest.NewCA().Certificate("pod.test"))
	writeFile(t, roots, string(ca.PEM()))
	g := &together{t: t, whole: t, server: startHeld(t)}
	g.members, g.files = clusterConfigs(t, 1, g.server.Addr(), fmt.Sprintf("cluster: {secret: %s, redis: %q, redis_ca: %q, redis_client_cert: {cert: %q, key: %[4]q}}\n",
		strings.Repeat("s", 32), redis.URL, roots, pair))
	g.pods = startPods(t, g.files)
	g.awaitProblem(0, "Redis does not answer")
	if err := os.Rename(smtptest.KeyPairFile(t, ca.Certificate("pod.test")), pair); err != nil {
		t.Fatal(err)
	}
	g.awaitNoRedisProblem(0)
	g.mustCommand(0, "list", "add", "block", "tls.test")
	writeFile(t, roots, "no certificate")
	if code, out, errs := command(t, "", "check-config", g.files[0]); code == 0 || !strings.Contains(out+errs, "holds no certificate") {
		t.Errorf("check-config: %d %s%s", code, out, errs)
	}
}

func (g *together) awaitNoRedisProblem(pod int) {
	g.t.Helper()
	g.await("a page without Redis", func() bool {
		return !slices.ContainsFunc(g.status(pod).Problems, func(p problem.Problem) bool { return strings.Contains(p.What, "Redis") })
	})
}

// Five pods share nothing but a Redis Cluster that is 30 ms away, and the primary in their address is killed.
// With -v the test prints how long each change took to hold on all pods.
func TestPodsOnFarRedisCluster(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	redis := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3, Replicas: true, RoundTrip: 30 * time.Millisecond})
	g := startManyTogether(t, 5, redis, togetherSettings)
	if slices.ContainsFunc(g.status(0).Problems, func(p problem.Problem) bool { return strings.Contains(p.What, "same configuration") }) {
		t.Error("pods that differ only in their addresses are said to differ")
	}
	g.changeEverywhere("before")
	g.blockEverywhere("before")

	const mailbox = "digest@y.test"
	for pod := range g.pods {
		g.wantReply("451 ", pod, fmt.Sprintf("a@digest%d.test", pod), mailbox, fmt.Sprint("offer number ", pod))
	}
	g.awaitHeld(0, mailbox, len(g.pods))

	redis.Nodes[3].Signal(syscall.SIGSTOP) // its replica waits, so that the failure lasts as long as the test needs
	redis.Signal(syscall.SIGKILL)
	for pod := range g.pods {
		g.wantReply("250 ", pod, "a@flow.test", "flow@y.test", fmt.Sprint("at once ", pod))
	}
	for pod := range g.pods {
		g.awaitProblem(pod, "nothing is known of any sender") // at first only one shard fails, and then the Cluster stops all
		g.wantReply("250 ", pod, "a@flow.test", "grey@y.test", fmt.Sprint("odd ", pod))
		g.wantReply("5", pod, "a@command-before.test", "b@y.test", "still blocked")
	}
	g.await("a Cluster that is down", func() bool { return strings.Contains(redis.Nodes[1].Do("CLUSTER INFO"), "cluster_state:fail") })
	g.awaitAll()
	g.changeEverywhere("during")

	redis.Nodes[3].Signal(syscall.SIGCONT)
	began := time.Now()
	for pod := range g.pods {
		g.awaitNoRedisProblem(pod)
	}
	t.Logf("the fail-over is over on all pods after %v", time.Since(began).Round(time.Millisecond))
	at := time.Now().UTC().Add(5 * time.Second).Truncate(time.Minute).Add(time.Minute)
	g.api(0, "PATCH /settings/"+mailbox, fmt.Sprintf(`{"digest": {"at": [%q]}}`, at.Format("15:04")), nil)
	g.changeEverywhere("after")
	g.blockEverywhere("after")
	g.wantReply("5", 1, "a@command-before.test", "b@y.test", "still blocked")
	g.wantReply("451 4.7.1 [greylist.", 0, "a@new.test", "grey@y.test", "odd")

	g.await("digest", func() bool { return len(g.delivered(mailbox)) > 0 })
	stopPods(g.pods) // they finish the digests that they have begun
	digests := g.delivered(mailbox)
	if text := strings.ReplaceAll(string(digests[0].Content), "=\r\n", ""); len(digests) != 1 || !strings.Contains(text, "offer number 4") {
		t.Errorf("%d digests, the first is:\n%s", len(digests), text)
	}
}

// timeOnAll makes a change, waits until done holds for all pods, and logs how long that took.
func (g *together) timeOnAll(what string, change func(), done func(pod int)) {
	g.t.Helper()
	began := time.Now()
	change()
	var all sync.WaitGroup
	for pod := range g.pods {
		all.Go(func() { done(pod) })
	}
	if all.Wait(); g.t.Failed() {
		g.t.FailNow()
	}
	g.t.Logf("%s: on all pods after %v", what, time.Since(began).Round(time.Millisecond))
}

// changeEverywhere checks a block in the console, a release and a search on all pods.
func (g *together) changeEverywhere(phase string) {
	g.t.Helper()
	to, domain := phase+"@y.test", phase+".test"
	g.timeOnAll(phase+", block in the console",
		func() { g.api(0, "POST /lists/"+to, `{"add": {"block": ["ads.test"]}}`, nil) },
		func(pod int) { g.awaitReply("5", pod, "a@ads.test", to, "blocked") })
	g.wantReply("451 ", 0, "a@"+domain, to, "our offer")
	id := g.awaitHeld(1, to, 1)[0]
	g.timeOnAll(phase+", release",
		func() { g.api(1, "POST /quarantine/"+id+"/release", fmt.Sprintf(`{"rcpt": %q}`, to), nil) },
		func(pod int) { g.awaitReply("250 ", pod, "a@"+domain, to, "our offer") })
	for pod := range g.pods {
		g.wantReply("250 ", pod, "search@"+domain, to, fmt.Sprint("number ", pod))
	}
	g.timeOnAll(phase+", search", func() {}, func(pod int) {
		g.await("the mail of all pods", func() bool { n, silent := g.search(pod, "search@"+domain); return n == len(g.pods) && silent == nil })
	})
}

func (g *together) blockEverywhere(phase string) {
	g.t.Helper()
	domain := "command-" + phase + ".test"
	g.timeOnAll(phase+", block by command",
		func() { g.mustCommand(0, "list", "add", "block", domain) },
		func(pod int) { g.awaitReply("5", pod, "a@"+domain, "b@y.test", "blocked") })
}

// redisUse is what all nodes of a Redis have done so far.
type redisUse struct{ commands, in, out, memory, keys, cpu float64 }

func readRedisUse(redis *smtptest.Redis) (u redisUse) {
	for _, node := range redis.Nodes {
		info := node.Do("INFO")
		for name, sum := range map[string]*float64{
			"total_commands_processed:": &u.commands, "total_net_input_bytes:": &u.in, "total_net_output_bytes:": &u.out,
			"used_memory:": &u.memory, "db0:keys=": &u.keys, "used_cpu_sys:": &u.cpu, "used_cpu_user:": &u.cpu,
		} {
			if m := regexp.MustCompile(`(?m)^` + name + `([0-9.]+)`).FindStringSubmatch(info); m != nil {
				n, _ := strconv.ParseFloat(m[1], 64)
				*sum += n
			}
		}
	}
	return u
}

// measureRedis returns what Redis does during work and a second after it, less the rate of idle.
func measureRedis(redis *smtptest.Redis, idle redisUse, work func()) (u redisUse, seconds float64) {
	a, began := readRedisUse(redis), time.Now()
	work()
	time.Sleep(time.Second)
	b, s := readRedisUse(redis), time.Since(began).Seconds()
	return redisUse{
		b.commands - a.commands - idle.commands*s, b.in - a.in - idle.in*s, b.out - a.out - idle.out*s,
		b.memory - a.memory, b.keys - a.keys, b.cpu - a.cpu - idle.cpu*s,
	}, s
}

// TestRedisCosts prints the load on Redis, if SLUICE_REDIS_COSTS has a number of messages.
func TestRedisCosts(t *testing.T) {
	messages, _ := strconv.Atoi(os.Getenv("SLUICE_REDIS_COSTS"))
	if messages == 0 {
		t.Skip("long: run \"make costs\", or set SLUICE_REDIS_COSTS=600")
	}
	for name, setup := range map[string]smtptest.RedisSetup{"server": {}, "cluster": {Shards: 3}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const pods = 5
			redis := smtptest.StartRedisWith(t, setup)
			g := startManyTogether(t, pods, redis, strings.Replace(togetherSettings, `mode: "off", delay: 1s`, "mode: doubt", 1))
			time.Sleep(3 * time.Second)
			u, s := measureRedis(redis, redisUse{}, func() { time.Sleep(9 * time.Second) })
			idle := redisUse{commands: u.commands / s, in: u.in / s, out: u.out / s, cpu: u.cpu / s}
			t.Logf("an idle pod of %d, each second: %.1f commands, %.0f B in, %.0f B out", pods, idle.commands/pods, idle.in/pods, idle.out/pods)
			for i, kind := range []struct {
				subject, reply string
				recipients     int
			}{{"plain", "250", 1}, {"plain", "250", 10}, {"odd", "451 4.7.1 [greylist.", 1}} {
				u, _ := measureRedis(redis, idle, func() {
					for n := range messages {
						client := fmt.Sprintf("127.%d.%d.1", 1+64*i+n/256%64, n%256) // each in a new network
						from := fmt.Sprintf("a@from%d-%d.test", i, n)
						if got := sendToMany(t, g.members[n%pods].smtp, client, from, kind.subject, kind.recipients, true); !strings.HasPrefix(got, kind.reply) {
							t.Fatalf("%s, want %s", got, kind.reply)
						}
					}
				})
				n := float64(messages)
				t.Logf("a message, %v: %.1f commands, %.0f B in, %.0f B out, %.0f µs CPU, %.1f keys, %.0f B memory",
					kind, u.commands/n, u.in/n, u.out/n, u.cpu/n*1e6, u.keys/n, u.memory/n)
			}
		})
	}
}

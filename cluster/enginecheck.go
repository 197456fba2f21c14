package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A CheckResult is the result of CheckRedis.
type CheckResult struct {
	Redis   string `json:"redis"` // the server's address, without the password
	Works   bool   `json:"works"`
	Found   string `json:"found,omitempty"`   // name and version of the server
	Problem string `json:"problem,omitempty"` // with its remedy; empty: none

	RoundTrip float64 `json:"round_trip_ms,omitempty"` // in milliseconds; 0: not measured
}

// String returns the result as one line.
func (r CheckResult) String() string {
	text := r.Found
	if r.RoundTrip > 0 {
		text = strings.TrimPrefix(fmt.Sprintf("%s, round trip %.1f ms", text, r.RoundTrip), ", ")
	}
	if text != "" && r.Problem != "" {
		text += "; "
	}
	return "Redis " + r.Redis + ": " + text + r.Problem
}

// CheckRedis connects to the Redis that c names, and tests whether pods can keep entries there and
// call each other. It leaves no entry behind.
func (c Config) CheckRedis(ctx context.Context) (r CheckResult) {
	connector, err := newConnector(c)
	if err != nil {
		r.Problem = err.Error()
		return r
	}
	u, _ := url.Parse(c.Redis) // newConnector has parsed it
	r.Redis = cmp.Or(u.Host, u.Path)
	silenceLibrary()
	limited, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	client, err := connector.open(limited)
	if err == nil {
		defer client.Close()
		err = tryCommands(limited, client)
	}
	if err != nil {
		r.Problem = describeFailure(err)
		return r
	}
	r.Works = true
	describeServers(limited, client, &r)
	checkDistance(limited, c, client, &r)
	if len(c.Peers) > 0 {
		return r
	}
	if err := tryCalls(ctx, connector); err != nil {
		r.Works = false
		r.addProblem("pods cannot call each other: " + describeFailure(err))
	}
	return r
}

// checkTime bounds the test of entries: 6 s. A Cluster takes three connections, one after the other.
const checkTime = 2 * connectTime

// describeFailure returns the reason for an error, and its remedy.
func describeFailure(err error) string {
	if timeout, is := errors.AsType[net.Error](err); is && timeout.Timeout() {
		return "no answer in time"
	}
	if fault, is := errors.AsType[*net.OpError](err); is && fault.Op == "dial" {
		return reasonOf(err) + "; start it, or correct its address"
	}
	return strings.TrimSuffix(reasonOf(err), ".") + ". " + remedyFor(err)
}

// tryCommands runs the scripts and commands of entries on keys of its own, in each partition.
func tryCommands(ctx context.Context, client redis.UniversalClient) error {
	const life = 1000 // milliseconds, in case a key cannot be deleted
	pipe, own := client.Pipeline(), checkKey+":"+uniqueName("")
	for _, tag := range layoutOf(client).tags() {
		text, index, hash := own+tag+"text", own+tag+"index", own+tag+"hash"
		pipe.Eval(ctx, beganScript, []string{text}, life)
		pipe.Del(ctx, text)
		pipe.Eval(ctx, learnScript, []string{text}, 1, life)
		pipe.Eval(ctx, labelScript, []string{text}, "x", life, "renew")
		pipe.Eval(ctx, backdateScript, []string{text}, "x", "y", life)
		pipe.Eval(ctx, countScript, []string{hash}, 1, 1, 1, life, life)
		for _, value := range []string{"", "x"} {
			pipe.Eval(ctx, putScript, []string{text, index, hash}, value, life, "key", "kind")
		}
		pipe.MGet(ctx, text)
		pipe.HGetAll(ctx, hash)
		pipe.ZRange(ctx, index, 0, -1)
		pipe.PExpire(ctx, index, life*time.Millisecond)
		pipe.Del(ctx, text, index, hash)
	}
	commands, err := execute(ctx, client, pipe)
	return cmp.Or(connectionError(commands, err), firstRefusal(commands))
}

// tryCalls tests publish and subscribe, on other channels than running pods, which would wait for
// this subscriber.
func tryCalls(ctx context.Context, connector *connector) (err error) {
	for range 3*len(connector.addresses()) + 1 { // of a Cluster's nodes, any one that works is enough
		var client *redis.Client
		var sub *redis.PubSub
		if client, err = connector.openLine(ctx); err != nil {
			return err
		}
		if sub, err = subscribe(ctx, client, channels{all: "sluice:pods:check"}, uniqueName("check")); err == nil {
			_ = sub.Close() // it has worked
		}
		_ = client.Close()
		if err == nil || isRefusal(err) || len(connector.addresses()) < 2 {
			break
		}
	}
	return err
}

// describeServers adds to r what INFO says of the primaries. Pods work without INFO and SCAN.
func describeServers(ctx context.Context, client redis.UniversalClient, r *CheckResult) {
	var mu sync.Mutex
	var primaries int
	var policy string // one that drops entries
	var noScan bool
	r.Found = "Redis or Valkey (without INFO, its maxmemory-policy is not checked)"
	_ = forEachPrimary(ctx, client, func(ctx context.Context, primary *redis.Client) error { // they have just answered
		facts, scan := infoFacts(primary.Info(ctx).Val()), primary.Scan(ctx, 0, checkKey, 1)
		mu.Lock()
		defer mu.Unlock()
		primaries, noScan = primaries+1, noScan || isRefusal(scan.Err())
		switch {
		case facts["valkey_version"] != "":
			r.Found = "Valkey " + facts["valkey_version"]
		case facts["redis_version"] != "":
			r.Found = "Redis " + facts["redis_version"]
		}
		if p := facts["maxmemory_policy"]; p != "" && p != "noeviction" && p != "volatile-ttl" {
			policy = p
		}
		return nil
	})
	if layoutOf(client).sharded {
		r.Found += fmt.Sprintf(", Cluster, shards: %d", primaries)
	}
	if policy != "" {
		r.addProblem("it may drop entries too early; set its maxmemory-policy to noeviction or volatile-ttl, not " + policy)
	}
	if noScan {
		r.addProblem("warning: without the right to SCAN, entries are not counted")
	}
}

// addProblem appends a problem to those that r has.
func (r *CheckResult) addProblem(text string) {
	r.Problem = strings.TrimPrefix(r.Problem+"; "+text, "; ")
}

// checkDistance measures the round trip, as the shortest of three, and compares it with a session's wait.
func checkDistance(ctx context.Context, c Config, client redis.UniversalClient, r *CheckResult) {
	var trips []time.Duration
	for range 3 {
		if sent := time.Now(); client.PTTL(ctx, beganKey).Err() == nil {
			trips = append(trips, time.Since(sent))
		}
	}
	if len(trips) == 0 {
		return
	}
	trip, wait := slices.Min(trips), cmp.Or(c.RedisWait, engineTime)
	r.RoundTrip = float64(trip.Microseconds()) / 1000
	switch {
	case trip > wait:
		r.addProblem(fmt.Sprintf("warning: a session waits only %s, so nobody is greylisted and a retry may be delivered twice. %s", wait, waitRemedy(trip)))
	case 2*trip > wait:
		r.addProblem(fmt.Sprintf("warning: a session waits only %s, which is too short under load. %s", wait, waitRemedy(trip)))
	}
}

// checkKey is a key that never has a value, and the beginning of the keys for tests.
const checkKey = "sluice:check"

// infoFacts parses the answer to INFO, lines of name:value.
func infoFacts(info string) map[string]string {
	facts := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		facts[name] = value
	}
	return facts
}

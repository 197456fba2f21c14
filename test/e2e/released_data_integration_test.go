//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/test/released"
	"sluice/test/smtptest"
)

// restoreRedis writes the entries of a sample. Redis computes ages from the time to live, so each
// entry is as old as it was when the sample was made.
func restoreRedis(t *testing.T, client *redis.Client, entries []released.Entry) {
	for _, e := range entries {
		write := []any{map[string]string{"string": "SET", "hash": "HSET", "zset": "ZADD"}[e.Type], e.Key}
		for i, text := range e.Values {
			if strings.HasPrefix(e.Key, "sluice:i:") && i%2 == 0 { // the time at which a register ends
				left, _ := strconv.ParseInt(text, 10, 64)
				text = strconv.FormatInt(time.Now().UnixMilli()+left, 10)
			}
			write = append(write, text)
		}
		err := client.Do(t.Context(), write...).Err()
		if err == nil && e.Life >= 0 {
			err = client.PExpire(t.Context(), e.Key, e.Life).Err()
		}
		if err != nil {
			t.Fatalf("%q: %v", e.Key, err)
		}
	}
}

func TestReleasedRedisValuesHold(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	released.Each(t, func(t *testing.T, r released.Release) { runOnRedis(t, r, smtptest.StartRedis(t), "redis.txt") })
	t.Run("cluster", func(t *testing.T) {
		runOnRedis(t, released.Second, smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 1}), "redis-cluster.txt")
	})
}

func runOnRedis(t *testing.T, r released.Release, server *smtptest.Redis, sample string) {
	client := redis.NewClient(&redis.Options{Addr: server.Addr})
	defer client.Close()
	restoreRedis(t, client, r.Entries(t, sample))
	free := smtptest.FreeAddrs(t, 2)
	smtp, admin, file := free[0], free[1], filepath.Join(t.TempDir(), "sluice.yaml")
	settings := strings.Replace(released.First.Read(t, "sluice.yaml"), "cluster: {", `cluster: {redis: "redis://`+server.Addr+`/0", redis_wait: 5s, `, 1)
	writeFile(t, file, settings+"greylist: {mode: all, delay: 2s}\nauth: {enabled: false, exempt: []}\n")
	pod := start(t, nil, "run", "--config", file,
		"--set", "listeners.0.address="+smtp, "--set", "admin.address="+admin, "--set", "routes.0.servers.0.address="+startHeld(t).Addr())
	pod.await("ready")
	defer stopPods([]*child{pod})

	counted := map[released.Release]string{released.First: `"good":1,`, released.Second: `"bad":1,`, released.Third: `"bad":1,`, released.Fourth: `"bad":1,`, released.Fifth: `"bad":1,`}[r] // later ones have no count for the client
	// A pod knows nothing until it has connected to Redis: hence the repetitions.
	for route, want := range map[string]string{"/-/lists": `"list":"block","entry":"command.test"`, "/-/explain?subject=127.0.0.1": counted} {
		smtptest.Await(t, patience, want, func() bool {
			_, text := askAdmin(t, admin, "GET", route, "")
			return strings.Contains(text, want)
		})
	}
	send := func(from, message string) string {
		c := smtptest.Dial(t, smtp)
		defer c.Close()
		c.Hello()
		c.Do("MAIL FROM:<" + from + ">")
		if reply := c.Do("RCPT TO:<ann@school.test>"); !strings.HasPrefix(reply, "250") {
			return reply
		}
		return c.Data(message)
	}
	strangers := 0
	smtptest.Await(t, patience, "greylisting of a stranger", func() bool {
		strangers++
		return strings.Contains(send(fmt.Sprintf("a@stranger%d.test", strangers), guardedMessage), "[greylist.new]")
	})
	if reply := send("waits@other.test", guardedMessage); !strings.HasPrefix(reply, "250") {
		t.Errorf("a sender who was told to come again gets %s", reply)
	}
	// Without greylist entries, only the entries of known senders can let this one pass.
	for _, key := range client.Keys(t.Context(), "sluice:g:*").Val() {
		if err := client.Del(t.Context(), key).Err(); err != nil {
			t.Fatal(err)
		}
	}
	if reply := send("first@partner.test", guardedMessage); !strings.HasPrefix(reply, "250") {
		t.Errorf("a known sender gets %s", reply)
	}
	smtptest.Await(t, patience, "the refusal of reported spam", func() bool {
		return strings.Contains(send("first@partner.test", r.Read(t, "spam.eml")), "[fuzzy.campaign]")
	})
}

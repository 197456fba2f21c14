package main

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/config"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
	"sluice/reports"
	"sluice/store"
	"sluice/stream/wire"

	"github.com/redis/go-redis/v9"
)

// releasedTokens is tokens.json.
type releasedTokens struct {
	Time                   time.Time // just after the samples were made
	Digest, SignIn, Cookie string
	Hashed                 string // the id of the message in bucket-hashed
}

func readReleasedJSON(t *testing.T, name string, v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(readReleased(t, name)), v); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

// atRelease runs f in virtual time, on the day of the samples, so that none of them has expired.
func atRelease(t *testing.T, f func(t *testing.T, tokens releasedTokens)) {
	var tokens releasedTokens
	readReleasedJSON(t, "tokens.json", &tokens)
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(time.Until(tokens.Time))
		f(t, tokens)
	})
}

// startOnBucket starts a program without sessions whose store has the objects of a sample bucket.
func startOnBucket(t *testing.T, bucket, more string) *program {
	t.Helper()
	url := "file://" + t.TempDir()
	s, err := store.Open(store.Config{Name: "old", URL: url})
	if err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(os.DirFS(released+bucket), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return s.Put(t.Context(), name, []byte(readReleased(t, bucket+"/"+name)))
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, readReleased(t, "sluice.yaml")+fmt.Sprintf("stores: [{name: old, url: %q}]\n", url)+more)
	p := newTestProgram(t, config.Source{File: file})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() {
		stop()
		running.Wait()
		p.pod.part()
		p.state.Load().setup.Chain.Retire()
	})
	p.enter(ctx, &running, func(err error) { t.Error(err) })
	return p
}

// hasAllOf reports whether the JSON value got has all that want has. It may have further fields.
func hasAllOf(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, is := got.(map[string]any)
		for key, value := range want {
			inner, there := fields[key]
			is = is && there && hasAllOf(inner, value)
		}
		return is
	case []any:
		items, is := got.([]any)
		return is && slices.EqualFunc(items, want, hasAllOf)
	}
	return got == want
}

// The journal, the checkpoint and the segments give the answers that they gave, and are in force.
func TestReleasedBucketOpens(t *testing.T) {
	atRelease(t, func(t *testing.T, _ releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		var answers map[string]any
		readReleasedJSON(t, "answers.json", &answers)
		for route, want := range answers {
			var got any
			text := callAdmin(p, "GET /-/api/v1"+route, "").Body.Bytes()
			if json.Unmarshal(text, &got) != nil || !hasAllOf(got, want) {
				t.Errorf("%s: got %s\nwant %v", route, text, want)
			}
		}

		inForce := p.state.Load().setup.Policy
		mailbox := func(address string) policy.Mailbox {
			m, err := policy.ParseMailbox(address)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		ann, elsewhere := mailbox("ann@school.test"), netip.MustParseAddr("198.51.100.1")
		if inForce.Personal(ann, mailbox("a@ads.test"), elsewhere) == inForce.Personal(ann, mailbox("a@other.test"), elsewhere) {
			t.Error("the list in the checkpoint has no effect")
		}
		for _, h := range answers["/quarantine"].(map[string]any)["held"].([]any) {
			h := h.(map[string]any)
			if got := inForce.Released(ann, h["id"].(string)); got != (h["state"] == "released") {
				t.Errorf("mail from %s is %s, but policy says that its release is %v", h["from"], h["state"], got)
			}
		}
	})
}

func TestReleasedHashedAddressesAreFound(t *testing.T) {
	atRelease(t, func(t *testing.T, tokens releasedTokens) {
		p := startOnBucket(t, "bucket-hashed", "tracking: {addresses: hashed}\n")
		for sender, want := range map[string]bool{"hidden@partner.test": true, "other@partner.test": false} {
			if got := callAdmin(p, "GET /-/api/v1/mail?from="+sender, "").Body.String(); strings.Contains(got, tokens.Hashed) != want {
				t.Errorf("a search for %s gives %s", sender, got)
			}
		}
	})
}

func TestReleasedLinksAndCookieWork(t *testing.T) {
	atRelease(t, func(t *testing.T, tokens releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		showsHeld := func(request, cookie string) bool {
			w := callAdmin(p, request, cookie)
			return w.Code == http.StatusOK && strings.Contains(w.Body.String(), "tap@partner.test")
		}
		if showsHeld("GET /quarantine", "") {
			t.Error("held mail is shown without a cookie")
		}
		if !showsHeld("GET /quarantine", tokens.Cookie) {
			t.Error("the cookie signs nobody in")
		}
		cookie, _, _ := strings.Cut(callAdmin(p, "GET "+tokens.SignIn, "").Header().Get("Set-Cookie"), ";")
		if !showsHeld("GET /quarantine", cookie) {
			t.Error("the sign-in link signs nobody in")
		}
		if !showsHeld("GET "+tokens.Digest, "") {
			t.Error("the digest's link does not show its message")
		}
	})
}

func TestReleasedReceiptCounts(t *testing.T) {
	atRelease(t, func(t *testing.T, _ releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		report := "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: message/rfc822\r\n\r\n" +
			readReleased(t, "receipt.eml") + "\r\n--b--\r\n"
		for reporter, want := range map[string]int{"ann@school.test": 250, "bea@school.test": 550} {
			m := p.desk.Mailbox(&reports.Addresses{Spam: "spam@report.test"}, reports.Reporter{From: path(t, reporter), Trusted: true})
			if _, err := m.Open(t.Context(), []wire.Rcpt{{To: path(t, "spam@report.test")}}); err != nil {
				t.Fatal(err)
			}
			if err := m.Begin(t.Context(), false); err != nil {
				t.Fatal(err)
			}
			replies, err := m.Commit(t.Context(), net.Buffers{[]byte(report)}, time.Time{})
			if err != nil || len(replies) != 1 || replies[0].Code != want {
				t.Errorf("a report by %s: got %v, %v, want %d", reporter, replies, err, want)
			}
		}
	})
}

// The feed and the model judge a message as they did, which also needs the same sketches and features.
func TestReleasedFeedAndModelJudge(t *testing.T) {
	packed, err := gzip.NewReader(strings.NewReader(readReleased(t, "model.gz")))
	if err != nil {
		t.Fatal(err)
	}
	model, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	var key struct{ Public string }
	readReleasedJSON(t, "feed.key", &key)
	dir := t.TempDir()
	writeFile(t, dir+"/model", string(model))
	writeFile(t, dir+"/feed", readReleased(t, "feed"))
	writeFile(t, dir+"/sluice.yaml", readReleased(t, "sluice.yaml")+
		fmt.Sprintf("learned: {model: %q}\nfingerprint: {feeds: [{url: %q, key: %q}]}\n", dir+"/model", "file:"+dir+"/feed", key.Public))
	atRelease(t, func(t *testing.T, _ releasedTokens) {
		_, out, errs := command(t, "", "scan", "--json", "--config", dir+"/sluice.yaml", released+"spam.eml")
		var got struct {
			Findings []struct{ Rule, Detail string }
		}
		if err := json.Unmarshal([]byte(out), &got); err != nil {
			t.Fatalf("%v: %s%s", err, out, errs)
		}
		for _, want := range []string{"{fuzzy.campaign 9f00aae0a740a893}", "{learned.score 0 of 320 good"} {
			if !strings.Contains(fmt.Sprint(got.Findings), want) {
				t.Errorf("got %v, want %s", got.Findings, want)
			}
		}
	})
}

// restoreRedis writes the entries of redis.txt. Redis computes ages from the time to live, so each
// entry is as old as it was when the sample was made.
func restoreRedis(t *testing.T, client *redis.Client) {
	for line := range strings.Lines(readReleased(t, "redis.txt")) {
		words := strings.Fields(line)
		write := []any{map[string]string{"string": "SET", "hash": "HSET", "zset": "ZADD"}[words[0]]}
		for i, word := range words[2:] {
			text, err := strconv.Unquote(word)
			if err != nil {
				t.Fatalf("%s: %v", word, err)
			}
			if words[0] == "zset" && i%2 == 1 { // the time at which a register ends
				left, _ := strconv.ParseInt(text, 10, 64)
				text = strconv.FormatInt(time.Now().UnixMilli()+left, 10)
			}
			write = append(write, text)
		}
		err := client.Do(t.Context(), write...).Err()
		if err == nil && words[1] != "-1" {
			err = client.Do(t.Context(), "PEXPIRE", write[1], words[1]).Err()
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
}

func TestReleasedRedisValuesHold(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	server := smtptest.StartRedis(t)
	client := redis.NewClient(&redis.Options{Addr: server.Addr})
	defer client.Close()
	restoreRedis(t, client)
	free := smtptest.FreeAddrs(t, 2)
	smtp, admin, file := free[0], free[1], filepath.Join(t.TempDir(), "sluice.yaml")
	settings := strings.Replace(readReleased(t, "sluice.yaml"), "cluster: {", `cluster: {redis: "redis://`+server.Addr+`/0", redis_wait: 5s, `, 1)
	writeFile(t, file, settings+"greylist: {mode: all, delay: 2s}\nauth: {enabled: false, exempt: []}\n")
	pod := start(t, nil, "run", "--config", file,
		"--set", "listeners.0.address="+smtp, "--set", "admin.address="+admin, "--set", "routes.0.servers.0.address="+startHeld(t).Addr())
	pod.await("ready")
	defer stopPods([]*child{pod})

	// A pod knows nothing until it has connected to Redis: hence the repetitions.
	for route, want := range map[string]string{"/-/lists": `"list":"block","entry":"command.test"`, "/-/explain?subject=127.0.0.1": `"good":1,`} {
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
	if err := client.Del(t.Context(), client.Keys(t.Context(), "sluice:g:*").Val()...).Err(); err != nil {
		t.Fatal(err)
	}
	if reply := send("first@partner.test", guardedMessage); !strings.HasPrefix(reply, "250") {
		t.Errorf("a known sender gets %s", reply)
	}
	smtptest.Await(t, patience, "the refusal of reported spam", func() bool {
		return strings.Contains(send("first@partner.test", readReleased(t, "spam.eml")), "[fuzzy.campaign]")
	})
}

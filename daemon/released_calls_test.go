package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/config"
	"sluice/config/settings"
	"sluice/test/released"
)

// releasedCalls are the kinds of all calls in the samples.
var releasedCalls = []byte{32, 34, 35, 40, 41, 42, 48, 52, 54, 56, 72, 88, 96}

func readCall(t *testing.T, kind byte, part string) []byte {
	return []byte(released.Second.Read(t, fmt.Sprintf("calls/%d-%s", kind, part)))
}

// startBesideRelease starts a program without stores, and a pod beside it that gives the answers of the release.
func startBesideRelease(t *testing.T) (*Proxy, *cluster.Peer) {
	time.Sleep(2 * time.Minute) // the calls were made after the other samples
	p := newTestProgram(t, config.Source{File: released.First.Path(t, "sluice.yaml")})
	old := cluster.New(cluster.Config{Secrets: [][]byte{[]byte(released.ClusterSecret)}})
	for _, kind := range releasedCalls {
		if answer := readCall(t, kind, "answer"); len(answer) > 0 {
			old.Handle(kind, func(_ context.Context, call []byte) []byte {
				time.Sleep(10 * time.Millisecond) // or a caller who asks until a deadline never meets it
				switch {
				case kind == 32 && bytes.Contains(call, []byte(`"IDs":["`)):
					return readCall(t, kind, "answer-by-id")
				case kind == 54 && call[9] == 1: // the question which examples have changed
					return readCall(t, kind, "answer-changes")
				}
				return answer
			})
		}
	}
	startBeside(t, p, old)
	return p, old
}

// startBeside joins a program and a pod, and starts the program.
func startBeside(t *testing.T, p *Proxy, old *cluster.Peer) {
	ours, theirs := net.Pipe()
	t.Cleanup(func() { ours.Close() })
	var attaching sync.WaitGroup
	for pod, conn := range map[*cluster.Peer]net.Conn{p.pod.Peer: ours, old: theirs} {
		attaching.Go(func() {
			if err := pod.Attach(conn); err != nil {
				t.Error(err)
			}
		})
	}
	attaching.Wait()
	startServices(t, p)
	time.Sleep(time.Minute)
}

func TestReleasedAnswersAreUnderstood(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p, _ := startBesideRelease(t)
		wantInAnswers(t, p, map[string]string{
			"GET /-/api/v1/mail":                  `"id":"2QDPZYNVAANPD.1"`,
			"GET /-/api/v1/lists/ann@school.test": `"entry":"ads.test"`,
			"GET /-/api/v1/status":                "route busy.test",
			"GET /-/api/v1/usage":                 `"tenant":"school","deleted":false,"domains":1,"incoming":2,"delivered":1,"marked":0,"held":1,`,
			"GET /metrics":                        `sluice_learned_examples{label="spam"} 2`,
		})
		for path, c := range map[string]struct{ body, want string }{
			"/what-if":                     {`{"owner": "tenant:school", "thresholds": {"quarantine": 20}}`, `"id":"8CAC0MDY22NPD.1"`},
			"/mail/2QDPZYNVAANPD.1/report": {`{"as": "spam"}`, `"campaign":"2329e0511ffc823c"`},
		} {
			r, w := httptest.NewRequest("POST", "http://localhost/-/api/v1"+path, strings.NewReader(c.body)), httptest.NewRecorder()
			r.RemoteAddr = "127.0.0.1:1"
			r.Header.Set("Content-Type", "application/json")
			if asOwnAccount(p.adminHandler()).ServeHTTP(w, r); !strings.Contains(w.Body.String(), c.want) {
				t.Errorf("%s lacks %s: %s", path, c.want, w.Body)
			}
		}
	})
}

func TestReleasedCallsAreAnswered(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p, old := startBesideRelease(t)
		for _, kind := range releasedCalls {
			var got []byte
			for _, got = range old.Call(t.Context(), kind, readCall(t, kind, "call")) {
			}
			if want := readCall(t, kind, "answer"); !isLike(got, want) {
				t.Errorf("call %d: got %.300q, want one like %.300q", kind, got, want)
			}
		}
		if got := p.site.Book().Of("sue@shop.test", settings.Mailboxes); len(got) != 1 || got[0].Name != "sue@shop.test added" {
			t.Errorf("call 40 has left the records %+v", got)
		}
	})
}

// isLike reports whether an answer has the fields of the release's, if that is JSON, and else its first octet.
func isLike(got, want []byte) bool {
	var ours, theirs map[string]any
	if json.Unmarshal(want, &theirs) != nil {
		return string(got[:min(len(got), 1)]) == string(want[:min(len(want), 1)])
	}
	delete(theirs, "started") // of call 48; the previous release does without it
	is := json.Unmarshal(got, &ours) == nil
	for name := range theirs {
		_, has := ours[name]
		is = is && has
	}
	return is
}

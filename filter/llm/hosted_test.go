package llm

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/test/llmtest"
)

// failFor has the server fail for some time from now, and then answer.
func (r *rig) failFor(d time.Duration, retryAfter string, fault llmtest.Script) {
	end := time.Now().Add(d)
	r.server.Follow(func(w http.ResponseWriter, q llmtest.Request) {
		if w.Header().Set("Retry-After", retryAfter); time.Now().Before(end) {
			fault(w, q)
		} else {
			after(time.Second, llmtest.Say("spam"))(w, q)
		}
	})
}

func TestABusyServerIsAskedAgain(t *testing.T) {
	for status, body := range map[int]string{429: "", 502: "", 503: "", 529: "", 200: `{"error":{"code":429}}`} {
		inRig(t, nil, func(r *rig) {
			busy := llmtest.Fail(status, body)
			r.failFor(17*time.Second, "", busy)
			if a := r.askNew(); a.Word != Spam || a.Requests > 6 || a.Requests != r.budget.used || r.problems() != "[]" {
				t.Errorf("%d: %+v, %s", status, a, r.problems())
			}
			r.failFor(15*time.Second, "15", busy)
			if a := r.askNew(); a.Word != Spam || a.Requests != 2 {
				t.Errorf("%d with Retry-After: %+v", status, a)
			}
			for _, retryAfter := range []string{"", "60"} {
				r.failFor(time.Minute, retryAfter, busy)
				if a := r.Try(r.t.Context(), "x", false); a.Word != Spam || a.Took != time.Second {
					t.Errorf("%d in a trial: %+v", status, a)
				}
			}
			r.failFor(time.Minute, "60", busy)
			if a := r.askNew(); !a.Busy || a.Took != 0 {
				t.Errorf("%d beyond the deadline: %+v", status, a)
			}
		})
	}
}

func TestAMessageLostToARateLimitIsAProblem(t *testing.T) {
	inRig(t, nil, func(r *rig) {
		r.failFor(4400*time.Millisecond, "4.4", llmtest.Fail(429, "")) // then the answer comes too late
		lost := r.askNew()
		time.Sleep(time.Minute)
		if lost.Cause != rateLimited || r.askNew().Word != Spam || !strings.Contains(r.problems(), "some mail unread: its server limits") {
			t.Errorf("%+v, %s", lost, r.problems())
		}
		if time.Sleep(burstMemory); r.problems() != "[]" {
			t.Error(r.problems())
		}
	}, func(s *Settings) { s.Deadline = 5 * time.Second })
}

func TestAContentFilterIsNamed(t *testing.T) {
	for body, status := range map[string]int{
		`{"error":{"code":"content_filter"}}`:                           400,
		`{"error":{"metadata":{"flagged_input":"model not found"}}}`:    403,
		`{"error":{"code":403,"message":"Your input was flagged"}}`:     200,
		`{"choices":[{"finish_reason":"content_filter"}],"error":null}`: 200,
	} {
		inRig(t, llmtest.Fail(status, body), func(r *rig) {
			for range 2 {
				if a := r.Ask(r.t.Context(), Question{Excerpt: "same", Sender: "x"}); a.Cause != filtered || r.requests() != 1 {
					t.Errorf("%s: %+v", body, a)
				}
			}
		})
	}
	if got := classify(403, "blocked for behavior that may violate our content policy"); got != forbidden {
		t.Errorf("a suspended account: %s", got)
	}
}

func TestOnlyATestRequestQuotesTheServer(t *testing.T) {
	inRig(t, llmtest.Fail(404, `[{"error":{"message":"It is retired"}}]`), func(r *rig) {
		if got := fmt.Sprint(r.askNew(), r.Try(r.t.Context(), "x", false), r.problems(), r.log.String()); strings.Contains(got, "retired") {
			t.Error(got)
		}
		if got := r.Check(r.t.Context()).Problem; !strings.HasSuffix(got, `The server says: "It is retired".`) {
			t.Error(got)
		}
	})
}

func TestAQuoteHasNoSecret(t *testing.T) {
	s := settingsFor(t, "http://model/walrus/v1?k=narwhal")
	for complaint, want := range map[string]string{
		`{"message":"Bad key canary\u002dkey."}`: "Bad key [redacted]",
		"Bad key canary-k...":                    "Bad key [redacted]",
		"Bad key ca****ey":                       "Bad key [redacted]",
		"No /walrus/v1 for narwhal":              "No [redacted]/v1 for [redacted]",
		"one\r\n\x1b[2Jline":                     `one \x1b[2Jline`,
		strings.Repeat("é", 395) + key:           strings.Repeat("é", 395) + "[reda",
	} {
		if got := s.quote(complaint); got != ` The server says: "`+want+`".` {
			t.Errorf("%q: %s", complaint, got)
		}
	}
}

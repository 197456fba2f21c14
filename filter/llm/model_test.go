package llm

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter"
	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

const key = "canary-key"

// A rig is a Model with a scripted server in memory, so that time can be virtual.
type rig struct {
	*Model
	t      *testing.T
	server llmtest.Scripted
	log    bytes.Buffer
	serial atomic.Int32
}

func settingsFor(t *testing.T, url string) Settings {
	u, err := ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	return Settings{URL: u, Model: "m", Key: key, Deadline: 20 * time.Second, PerDay: 5000, AtOnce: 4}
}

func inRig(t *testing.T, script llmtest.Script, test func(r *rig), change ...func(*Settings)) {
	smtptest.Bubble(t, func(t *testing.T) {
		r, s := &rig{t: t}, settingsFor(t, "http://model/v1")
		for _, f := range change {
			f(&s)
		}
		r.server.Follow(script)
		r.Model = newModel(s, slog.New(slog.NewTextHandler(&r.log, nil)), r)
		defer r.Close()
		test(r)
	})
}

func (r *rig) RoundTrip(request *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	r.server.ServeHTTP(w, request)
	return w.Result(), request.Context().Err()
}

// askNew asks about a new message of a new sender.
func (r *rig) askNew() Answer {
	n := fmt.Sprint(r.serial.Add(1))
	return r.Ask(r.t.Context(), Question{Excerpt: n, Sender: n})
}

func (r *rig) requests() int { return len(r.server.Excerpts()) }

func (r *rig) problems() string { synctest.Wait(); return fmt.Sprint(r.Problems()) }

func after(wait time.Duration, script llmtest.Script) llmtest.Script {
	return func(w http.ResponseWriter, r llmtest.Request) {
		select {
		case <-time.After(wait):
			script(w, r)
		case <-r.Context().Done():
		}
	}
}

func TestRequest(t *testing.T) {
	var got llmtest.Request
	inRig(t, func(w http.ResponseWriter, r llmtest.Request) { got = r; llmtest.Say("spam")(w, r) }, func(r *rig) {
		if a := r.Ask(r.t.Context(), Question{Excerpt: `{"text":"walrus"}`, Sender: "x"}); a.Word != Spam || a.Requests != 1 || a.PromptTokens != 400 {
			t.Errorf("%+v", a)
		}
	}, func(s *Settings) {
		s.Fields = map[string]json.RawMessage{"temperature": []byte("null"), "seed": []byte("7")}
	})
	_, hasTemperature := got.Fields["temperature"]
	if got.Header.Get("Authorization") != "Bearer "+key || hasTemperature || string(got.Fields["seed"]) != "7" || string(got.Fields["max_tokens"]) != "1024" ||
		!bytes.Contains(got.Fields["response_format"], []byte(`"unsure"]`)) || bytes.Count(got.Fields["messages"], []byte("walrus")) != 1 || got.Excerpt != `{"text":"walrus"}` {
		t.Errorf("%v %s", got.Header, got.Fields)
	}
}

// The errors are those of OpenAI's reasoning models, of its older ones, and of vLLM with Gemma.
func TestRefusedFieldsAreLeftOut(t *testing.T) {
	picky := func(w http.ResponseWriter, r llmtest.Request) {
		switch {
		case r.Fields["max_tokens"] != nil:
			llmtest.Fail(400, `{"error":{"message":"Unsupported parameter: 'max_tokens' is not supported with this model. Use 'max_completion_tokens' instead."}}`)(w, r)
		case r.Fields["temperature"] != nil:
			llmtest.Fail(400, `{"error":{"message":"Unsupported value: 'temperature' does not support 0 with this model."}}`)(w, r)
		case r.Fields["response_format"] != nil:
			llmtest.Fail(400, `{"error":{"message":"Invalid parameter: 'response_format' of type 'json_schema' is not supported with this model."}}`)(w, r)
		case bytes.Contains(r.Fields["messages"], []byte(`"system"`)):
			llmtest.Fail(400, `{"object":"error","message":"System role not supported"}`)(w, r)
		case string(r.Fields["max_completion_tokens"]) == "1024":
			llmtest.Say("Spam")(w, r)
		}
	}
	inRig(t, picky, func(r *rig) {
		if first, second := r.askNew(), r.askNew(); first.Word != Spam || first.Requests != 5 || second.Word != Spam || second.Requests != 1 {
			t.Errorf("%+v, then %+v", first, second)
		}
		if left := r.budget.left(5000); left != 5000-6 {
			t.Errorf("%d requests are left", left)
		}
	})
	silent := func(w http.ResponseWriter, r llmtest.Request) {
		if r.Fields["response_format"] != nil {
			llmtest.Fail(422, "")(w, r)
		} else {
			llmtest.Say("good")(w, r)
		}
	}
	inRig(t, silent, func(r *rig) {
		if a := r.askNew(); a.Word != Good {
			t.Errorf("if the server does not say what is wrong: %+v", a)
		}
	})
}

func TestNoMessageSwitchesTheModelOff(t *testing.T) {
	for name, fault := range map[string]llmtest.Script{
		"refused": llmtest.Fail(400, ""), "filtered": llmtest.Fail(400, "content_filter"), "nonsense": llmtest.Say("I cannot help with that"), "error": llmtest.Fail(500, ""),
		"moderated": llmtest.Fail(403, ""), "echo of a field": llmtest.Fail(400, "bad input: response_format"), "echo of an error": llmtest.Fail(400, "bad input: model not found"),
	} {
		inRig(t, llmtest.Say("spam"), func(r *rig) {
			r.askNew()
			r.server.Follow(func(w http.ResponseWriter, q llmtest.Request) {
				if strings.HasPrefix(q.Excerpt, "poison") || q.Fields["response_format"] == nil {
					fault(w, q)
				} else {
					llmtest.Say("spam")(w, q)
				}
			})
			for i := range 30 {
				r.Ask(r.t.Context(), Question{Excerpt: fmt.Sprint("poison", i), Sender: "x"})
				synctest.Wait()
			}
			if a := r.askNew(); a.Word != Spam || a.Requests != 1 {
				t.Errorf("%s: %+v", name, a)
			}
		})
	}
}

func TestFailuresPauseTheModelUntilATestSucceeds(t *testing.T) {
	huge := func(w http.ResponseWriter, _ llmtest.Request) { w.Write(make([]byte, 2*answerSize)) }
	for _, c := range []struct {
		script llmtest.Script
		waited int // messages
		remedy string
	}{
		{llmtest.Fail(401, `{"error":{"message":"Incorrect API key provided: `+key+`"}}`), 1, "Correct llm.key"},
		{llmtest.Fail(404, `{"error":{"message":"model 'canary' not found"}}`), 1, "Correct llm.model"},
		{llmtest.Fail(403, `{"error":{"code":"model_not_found"}}`), 1, "Correct llm.model"},
		{llmtest.Fail(404, "404 page not found"), 1, "Correct llm.url"},
		{llmtest.Fail(200, "<html>canary</html>"), 1, "Correct llm.url"},
		{llmtest.Fail(307, ""), 1, "final address"},
		{llmtest.Fail(429, `{"error":{"code":"insufficient_quota"}}`), 1, "Add credit"},
		{llmtest.Fail(200, `{"error":{"message":"x"}}`), 3, "may be loading"},
		{llmtest.Fail(200, `{"error":"x"}`), 3, "may be loading"},
		{llmtest.Fail(429, ""), 1, "limit raised"},
		{llmtest.Fail(200, `{"choices":null}`), 3, "may be loading"},
		{huge, 1, "larger than 256 KiB"},
		{llmtest.Fail(503, `{"error":{"message":"Loading model"}}`), 3, "may be loading"},
		{after(time.Hour, nil), 3, "raise llm.deadline"},
		{after(30*time.Second, llmtest.Say("spam")), 3, "raise llm.deadline"},
	} {
		inRig(t, c.script, func(r *rig) {
			waited, retries := 0, 0
			for range 100 {
				a := r.askNew()
				retries += max(0, a.Requests-1)
				if waited += min(1, a.Requests); a.Word != "" || a.Took > 20*time.Second || a.Requests == 0 && a.Took > 0 {
					t.Errorf("%s: %+v", c.remedy, a)
				}
				time.Sleep(time.Minute)
			}
			told := r.problems() + r.log.String()
			if waited != c.waited || retries > 5*waited || r.requests()-retries > 70 || strings.Count(told, c.remedy) != 2 || strings.Contains(told, "canary") {
				t.Errorf("%s: %d messages waited, %d requests: %s", c.remedy, waited, r.requests(), told)
			}
			r.server.Follow(llmtest.Say("spam"))
			time.Sleep(lastTestWait + time.Minute)
			if a := r.askNew(); a.Word != Spam || r.problems() != "[]" || !strings.Contains(r.log.String(), "answers again") {
				t.Errorf("%s: later %+v, %s", c.remedy, a, r.problems())
			}
		})
	}
}

func TestRetryAfterIsHonoured(t *testing.T) {
	for _, asDate := range []bool{false, true} {
		inRig(t, func(w http.ResponseWriter, r llmtest.Request) {
			if w.Header().Set("Retry-After", "600"); asDate {
				w.Header().Set("Retry-After", time.Now().Add(600*time.Second).UTC().Format(http.TimeFormat))
			}
			w.WriteHeader(429)
		}, func(r *rig) {
			r.askNew()
			r.server.Follow(llmtest.Say("good"))
			time.Sleep(599 * time.Second)
			if a := r.askNew(); a.Cause != paused || r.requests() != 1 {
				t.Errorf("before the time: %+v, %d requests", a, r.requests())
			}
			time.Sleep(2 * time.Second)
			if a := r.askNew(); a.Word != Good {
				t.Errorf("after it: %+v", a)
			}
		})
	}
}

func TestMostlyNonsenseIsAProblem(t *testing.T) {
	inRig(t, llmtest.Say("Certainly!"), func(r *rig) {
		for range leastFailures {
			if r.problems() != "[]" {
				t.Error("too early")
			}
			r.askNew()
		}
		if !strings.Contains(r.problems(), "none of the five words") {
			t.Error(r.problems())
		}
		r.server.Follow(llmtest.Say("good"))
		for range leastFailures {
			r.askNew()
		}
		if r.problems() != "[]" {
			t.Error(r.problems())
		}
	})
}

// rspamd 6134: two look-ups miss before either has an answer.
func TestCopiesAreAskedAboutOnce(t *testing.T) {
	inRig(t, after(5*time.Second, llmtest.Say("spam")), func(r *rig) {
		q := Question{Excerpt: "same", Sender: "x"}
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if a := r.Ask(r.t.Context(), q); a.Word != Spam {
					t.Errorf("%+v", a)
				}
			})
		}
		all.Wait()
		q.Hurried = true
		if v := r.Ask(r.t.Context(), q).Vote(); v.Result != "spam" || WasSent(v) || r.requests() != 1 {
			t.Errorf("%+v, %d requests", v, r.requests())
		}
		time.Sleep(answerLife)
		if a := r.Ask(r.t.Context(), q); a.Cause != crowded || r.requests() != 1 {
			t.Errorf("a day later, in a hurry: %+v", a)
		}
	})
}

func TestOnlyALargeMessageKeepsItsLackOfAnAnswer(t *testing.T) {
	for large, want := range map[bool]Word{false: Spam, true: ""} {
		inRig(t, llmtest.Fail(500, ""), func(r *rig) {
			q := Question{Excerpt: "same", Sender: "x", Large: large}
			first := r.Ask(r.t.Context(), q)
			r.server.Follow(llmtest.Say("spam"))
			if got := r.Ask(r.t.Context(), q).Word; got != want || !WasSent(first.Vote()) {
				t.Errorf("large %t: %q", large, got)
			}
		})
	}
}

func TestAQueueWastesNoRequest(t *testing.T) {
	var atOnce, most atomic.Int32
	inRig(t, func(w http.ResponseWriter, r llmtest.Request) {
		if n := atOnce.Add(1); n > most.Load() {
			most.Store(n)
		}
		after(4*time.Second, llmtest.Say("spam"))(w, r)
		atOnce.Add(-1)
	}, func(r *rig) {
		var all sync.WaitGroup
		var answered atomic.Int32
		for range 1000 {
			all.Go(func() {
				if a := r.askNew(); a.Word != "" {
					answered.Add(1)
				} else if a.Cause != queued || a.Took != 10*time.Second {
					t.Errorf("%+v", a)
				}
			})
		}
		all.Wait()
		if most.Load() > 4 || answered.Load() != 12 || r.requests() != 12 || !strings.Contains(r.problems(), "llm.at_once") {
			t.Errorf("%d at once, %d answers to %d requests, %s", most.Load(), answered.Load(), r.requests(), r.problems())
		}
	})
}

func TestSharesOfTheDay(t *testing.T) {
	inRig(t, llmtest.Say("spam"), func(r *rig) {
		flood := func(tenant string, oneSender bool) (answered int) {
			for range 1000 {
				q := Question{Excerpt: fmt.Sprint(r.serial.Add(1)), Sender: "flooder", Tenant: tenant, Tenants: 4}
				if !oneSender {
					q.Sender = q.Excerpt
				}
				answered += r.Ask(r.t.Context(), q).Requests
			}
			return answered
		}
		got := []int{flood("a", true), flood("a", false), flood("b", false), flood("c", false), flood("d", false)}
		if fmt.Sprint(got) != "[20 40 10 10 10]" || !strings.Contains(r.problems(), "llm_spent") || strings.Count(r.log.String(), "cause=share") != 1 {
			t.Errorf("%v %s", got, r.problems())
		}
		if n := flood("", false); n != 10 || r.requests() != 100 || !strings.Contains(r.problems(), "the day's requests are used up") {
			t.Errorf("%d, of %d: %s", n, r.requests(), r.problems())
		}
		time.Sleep(day)
		if r.problems() != "[]" || r.askNew().Word != Spam {
			t.Error("no new day has begun")
		}
	}, func(s *Settings) { s.PerDay = 100 })
}

func TestAReloadKeepsTheDaysCount(t *testing.T) {
	server := llmtest.Start(t, llmtest.Say("spam"))
	var last filter.Module
	for i, c := range []struct {
		model    string
		requests int
	}{{"a", 1}, {"a", 1}, {"b", 2}} {
		s := settingsFor(t, server.URL)
		s.Model = c.model
		m := &Module{Model: New(s, nil)}
		defer m.Retire()
		m.Succeed(last)
		a := m.Model.Ask(t.Context(), Question{Excerpt: "same", Sender: "x"})
		if last = m; a.Word != Spam || len(server.Excerpts()) != c.requests || m.Model.budget.used != c.requests {
			t.Errorf("configuration %d: %+v, %d requests, %d counted", i, a, len(server.Excerpts()), m.Model.budget.used)
		}
	}
}

func TestConnections(t *testing.T) {
	var scripted llmtest.Scripted
	scripted.Follow(llmtest.Say("good"))
	secure := httptest.NewUnstartedServer(&scripted)
	secure.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	secure.StartTLS()
	defer secure.Close()
	redirecting := httptest.NewServer(http.RedirectHandler(secure.URL+"/v1/chat/completions", http.StatusTemporaryRedirect))
	defer redirecting.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	for _, c := range []struct {
		url  string
		ca   []byte
		want Cause
	}{
		{secure.URL + "/v1/", ca, ""}, {secure.URL + "/v1/chat/completions", ca, ""}, {secure.URL + "/v1", nil, untrusted}, {secure.URL, ca, wrongURL},
		{strings.Replace(secure.URL, "https", "http", 1) + "/v1", nil, wrongURL}, {redirecting.URL, ca, redirected},
		{"http://" + smtptest.FreeAddr(t), nil, Unreachable},
	} {
		s := settingsFor(t, c.url)
		s.CA, s.Deadline = c.ca, smtptest.Patience
		m := New(s, nil)
		if got := m.Check(t.Context()); got.Cause != c.want || got.Works != (c.want == "") {
			t.Errorf("%s: %v", c.url, got)
		}
		m.Close()
	}
	if n := len(scripted.Excerpts()); n != 2 {
		t.Errorf("%d requests have arrived", n)
	}
}

func TestAKeyWithoutTLSStaysInPrivateNetworks(t *testing.T) {
	for host, private := range map[string]bool{
		"127.0.0.1": true, "[::1]": true, "10.1.2.3": true, "100.64.0.1": true, "[fd00::1]": true, "[::ffff:100.64.0.1]": true,
		"192.0.2.1": false, "[2001:db8::1]": false, "[::ffff:192.0.2.1]": false,
	} {
		if err := refusePublic("tcp", host+":80", nil); (err == nil) != private {
			t.Errorf("%s: %v", host, err)
		}
	}
	for host, private := range map[string]bool{"localhost": true, "ollama": true, "ollama.ai.svc.cluster.local": true, "gpu.example.com": false, "192.0.2.1": false} {
		if s := settingsFor(t, "http://"+host); s.IsPrivate() != private {
			t.Errorf("%s is private: %t", host, !private)
		}
	}
}

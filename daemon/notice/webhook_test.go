package notice

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// useWebhook makes the pods post. The result has all attempts.
func (s *site) useWebhook() *[]payload {
	posts := new([]payload)
	for _, p := range s.pods {
		p.notifier.Way, p.notifier.Knock = ByWebhook, nil
		p.notifier.Send = func(_ context.Context, n Notice) bool {
			*posts = append(*posts, n.payload("mx.test", "https://mx.test"))
			return !s.isServerDown
		}
	}
	return posts
}

func TestWebhookIsToldOnce(t *testing.T) {
	s := newSite(t)
	posts := s.useWebhook()
	s.pass(day+time.Hour, clamd).pass(time.Hour)
	var events []string
	for _, p := range *posts {
		events = append(events, p.Event)
	}
	if got := strings.Join(events, " "); got != "problem reminder resolved" {
		t.Fatal(got)
	}
	first, last := (*posts)[0], (*posts)[2]
	if !strings.HasPrefix(first.Text, "Mail is waiting: Sluice on mx.test\n```\nMail is waiting, since") || !strings.Contains(first.Text, clamd.What) ||
		len(first.Open) != 1 || first.Open[0].Code != clamd.Code || first.ID == (*posts)[1].ID {
		t.Errorf("%+v", first)
	}
	if len(last.Open) != 0 || len(last.Resolved) != 1 || !last.Resolved[0].Since.Equal(first.Open[0].Since) || last.Resolved[0].Until.Sub(last.Resolved[0].Since) < day {
		t.Errorf("%+v", last)
	}
}

func TestWebhookIsTriedForAnHour(t *testing.T) {
	s := newSite(t)
	posts := s.useWebhook()
	s.isServerDown = true
	s.pass(5*time.Hour, clamd)
	first, last := (*posts)[0], (*posts)[len(*posts)-1]
	if span := last.Time.Sub(first.Time); len(*posts) > 20 || span < time.Hour || span > time.Hour+longestPause || first.ID != last.ID {
		t.Errorf("%d attempts in %v, from %s to %s", len(*posts), span, first.ID, last.ID)
	}

	// The long pause of one notice does not hold up the next.
	s.pass(11*time.Minute, clamd, redis)
	*posts, s.isServerDown = nil, false
	if s.pass(4*Interval, clamd, redis, problem.Problem{Code: problem.Spooling}); len(*posts) != 1 {
		t.Error(*posts)
	}
}

var chatMarkup = regexp.MustCompile("[`<>]|\\]\\(|://|(^|[^a-zA-Z0-9_])@[a-z]")

func checkQuote(t *testing.T, text string) {
	inner := quote(text, maxQuoted)
	if chatMarkup.MatchString(inner) || len(inner) > maxQuoted+4 || !utf8.ValidString(inner) {
		t.Errorf("%q gives %q", text, inner)
	}
}

func TestForeignWordsStayText(t *testing.T) {
	pieces := []string{"<!channel>", "@all", "@", "[x]", "(y)", "```", "`", "\n", " ", ".", "https:", "//a.test", "<http://a|b>", "=1+1", "a", strings.Repeat("ü", 900)}
	random := rand.New(rand.NewPCG(67, 5))
	for range 3000 {
		text := ""
		for range 1 + random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		checkQuote(t, text)
	}
	if plain := "452 4.3.1 Insufficient system storage & *more* for it@y.test\n"; !strings.Contains(quote(plain, maxQuoted), plain) {
		t.Error(quote(plain, maxQuoted))
	}
}

func FuzzQuote(f *testing.F) {
	f.Add("```<!here> @all [x](https://y)")
	f.Fuzz(checkQuote)
}

// withoutResolvers returns a Webhook that finds addresses only by LookupHost, and only while isUp.
func withoutResolvers(t *testing.T, isUp *atomic.Bool) *Webhook {
	system := lookupSystem
	t.Cleanup(func() { lookupSystem = system })
	lookupSystem = func(_ context.Context, host string) ([]netip.Addr, error) { return nil, errors.New("no " + host) }
	return &Webhook{LookupHost: func(_ context.Context, host string) ([]netip.Addr, error) {
		if !isUp.Load() {
			return nil, errors.New("no " + host)
		}
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
	}}
}

func TestPostWhileResolversAreDown(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var p payload
		if user, _, _ := r.BasicAuth(); user != "me" || r.Header.Get("Content-Type") != "application/json" || json.NewDecoder(r.Body).Decode(&p) != nil || p.Event != "test" {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer server.Close()
	var isUp atomic.Bool
	w, target := withoutResolvers(t, &isUp), strings.Replace(server.URL, "127.0.0.1", "me:pw@localhost", 1)
	w.Prepare(t.Context(), target, time.Now())
	if r := w.Try(t.Context(), target, "mx.test"); r.Problem != errNoAddress.Error() {
		t.Error(r)
	}
	isUp.Store(true)
	w.Prepare(t.Context(), target, time.Now())
	isUp.Store(false)
	if r := w.Try(t.Context(), target, "mx.test"); !r.Works {
		t.Error(r)
	}
}

func TestFailuresTellNothingOfTheURL(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/moved/s3cret":
			http.Redirect(w, r, "/followed", http.StatusTemporaryRedirect)
		case "/garbled/s3cret":
			w.Header().Set("Location", "http://[s3cret")
			w.WriteHeader(http.StatusFound)
		case "/followed":
			t.Error("a redirect is followed")
		default:
			http.Error(w, r.URL.Path, http.StatusTooManyRequests)
		}
	})
	plain, secure, closed := httptest.NewServer(handler), httptest.NewUnstartedServer(handler), "http://"+smtptest.FreeAddr(t)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	for target, want := range map[string]string{
		plain.URL + "/moved": "307 Temporary Redirect, and no redirect", plain.URL + "/garbled": "has failed", plain.URL: "429 Too Many",
		secure.URL: "its certificate", closed: "refuses", "http://[": "not valid",
	} {
		r := new(Webhook).Try(t.Context(), target+"/s3cret", "mx.test")
		if text := r.String(); r.Works || !strings.Contains(text, want) || strings.Contains(text, "s3cret") || strings.Contains(text, "127.") {
			t.Errorf("%s: %s", target, text)
		}
	}
}

// In prometheus/alertmanager#4108 each pod went on trying, and each then got through.
func TestOnePodPostsWhenTheWebhookIsBack(t *testing.T) {
	s := newSite(t)
	posts := s.useWebhook()
	s.isServerDown = true
	s.pass(10*time.Minute, clamd)
	*posts, s.isServerDown = nil, false
	if s.pass(time.Hour, clamd); len(*posts) != 1 {
		t.Error(*posts)
	}
}

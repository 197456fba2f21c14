package linklist

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

const (
	key  = "canary4711"
	four = "a.test\nb.test\nc.test\nd.test\n"
)

func settingsFor(t *testing.T, url string) Settings {
	t.Helper()
	u, err := ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	return Settings{Name: "l", URL: u, Every: time.Hour, MostEntries: 100}
}

func serveText(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }
}

// follow returns a Set that has read one list from a server on loopback, and a function that makes the server answer
// differently and reads the list again.
func follow(t *testing.T, first http.HandlerFunc) (*Set, *proxytest.LogBuffer, func(http.HandlerFunc) Status) {
	var handler atomic.Pointer[http.HandlerFunc]
	handler.Store(&first)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { (*handler.Load())(w, r) }))
	t.Cleanup(server.Close)
	log := new(proxytest.LogBuffer)
	s := &Set{Log: slog.New(slog.NewTextHandler(log, nil))}
	t.Cleanup(s.Stop)
	s.Follow(t.Context(), []Settings{settingsFor(t, server.URL+"/"+key+"?key="+key)})
	return s, log, func(next http.HandlerFunc) Status {
		handler.Store(&next)
		s.update(t.Context(), s.all()[0])
		return s.Statuses()[0]
	}
}

func TestFaultsKeepTheEdition(t *testing.T) {
	raw := func(answer string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_, _ = io.WriteString(c, answer)
				c.Close()
			}
		}
	}
	_, log, answer := follow(t, serveText(four))
	for i, c := range []struct {
		handler http.HandlerFunc
		want    Cause
	}{
		{raw("HTTP/1.1 403 bad key " + key + "\r\n\r\n"), Refused},
		{raw("HTTP/1.1 304 Not Modified\r\n\r\n"), Refused}, // nobody has asked for that
		{raw("HTTP/1.1 302 Found\r\nLocation: /" + key + "\r\n\r\n"), Refused},
		{raw("HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:%zz/" + key + "\r\n\r\n"), Unreachable},
		{raw("HTTP/1.1 200 OK\r\nContent-Length: 999\r\n\r\n" + four + "e.test\n"), Unreachable},
		{raw(key + "\r\n\r\n"), Unreachable},
		{serveText("<html>" + key), HTML},
		{serveText("unknown key " + key), NoList},
		{serveText(""), Empty},
		{serveText("a.test\nb.test\nb.test\n"), Shrunk},
		{func(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, endless("a.test\n")) }, TooLarge},
	} {
		answer(c.handler)
		got := answer(c.handler)
		if got.Cause != c.want || got.Works || got.Entries != 4 || got.Remedy == "" || strings.Contains(got.String(), key) {
			t.Errorf("%d: %#v, want %s", i, got, c.want)
		}
		if n := strings.Count(log.String(), "not read"); n != i+1 {
			t.Errorf("%d: %d problems are logged", i, n)
		}
		if got := answer(serveText(four)); !got.Works {
			t.Errorf("%d: afterwards %v", i, got)
		}
	}
	if got := answer(serveText("a.test\nb.test\nc.test\n")); !got.Works || got.Entries != 3 || strings.Contains(log.String(), key) {
		t.Errorf("%v\n%s", got, log)
	}
}

func TestUnchangedListIsNotSentAgain(t *testing.T) {
	const day = "Thu, 01 Jan 2026 00:00:00 GMT"
	_, _, answer := follow(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Last-Modified", day)
		serveText(four)(w, r)
	})
	answer(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("ETag", `"bad"`) })
	got := answer(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-None-Match") == `"1"` && r.Header.Get("If-Modified-Since") == day {
			w.WriteHeader(http.StatusNotModified)
		}
	})
	if !got.Works || got.Entries != 4 {
		t.Error(got)
	}
}

func TestRedirectsGoOnlyToNamedHosts(t *testing.T) {
	var asked atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1); r.Referer() == "" {
			serveText(four)(w, r)
		}
	}))
	defer other.Close()
	redirect := http.RedirectHandler(other.URL+"/"+key, http.StatusFound)
	s, _, _ := follow(t, redirect.ServeHTTP)
	if got := s.Statuses()[0]; got.Cause != Redirected || asked.Load() != 0 || strings.Contains(got.String(), key) {
		t.Errorf("%v, %d requests", got, asked.Load())
	}
	settings := s.all()[0].Settings
	settings.RedirectHosts = []string{"127.0.0.1"}
	if s.Follow(t.Context(), []Settings{settings}); !s.Statuses()[0].Works {
		t.Error(s.Statuses())
	}

	secure := httptest.NewTLSServer(redirect)
	defer secure.Close()
	settings.URL = settingsFor(t, secure.URL).URL
	if _, p := settings.fetch(t.Context(), secure.Client().Transport, nil); p == nil || !strings.Contains(p.Text, "without TLS") {
		t.Errorf("to http: %v", p)
	}
	if _, p := settings.fetch(t.Context(), transport, nil); p == nil || !strings.Contains(p.Text, "certificate") {
		t.Errorf("unknown certificate: %v", p)
	}
}

func TestReloads(t *testing.T) {
	s, _, answer := follow(t, serveText(four))
	settings := s.all()[0].Settings
	var asked atomic.Int32
	answer(func(w http.ResponseWriter, r *http.Request) { asked.Add(1); serveText("a.test\n")(w, r) })
	reload := func(want string) {
		t.Helper()
		s.Follow(t.Context(), []Settings{settings})
		if got := s.Statuses()[0]; fmt.Sprintf("%d %d %s", asked.Load(), got.Entries, got.Cause) != want {
			t.Errorf("%d requests, %#v; want %s", asked.Load(), got, want)
		}
	}
	reload("1 4 shrunk")
	settings.Name = "other"
	reload("2 4 shrunk")
	settings.MayShrink = true
	reload("3 1 ")
	if s.Follow(t.Context(), nil); len(s.Statuses()) != 0 {
		t.Error(s.Statuses())
	}
}

func TestFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), key)
	settings := settingsFor(t, "file:"+name)
	if _, p := settings.fetch(t.Context(), nil, nil); p == nil || p.Text != "it cannot be read: no such file or directory" {
		t.Errorf("no file: %v", p)
	}
	proxytest.WriteFile(t, name, four)
	first, _ := settings.fetch(t.Context(), nil, nil)
	if same, p := settings.fetch(t.Context(), nil, first); same != first || p != nil {
		t.Errorf("unchanged: %v, %v", same, p)
	}
	proxytest.WriteFile(t, name, four+"e.test")
	if next, p := settings.fetch(t.Context(), nil, first); p != nil || len(next.hashes) != 5 {
		t.Errorf("changed: %v, %v", next, p)
	}
}

// A stall is a server without a network. Its first answer never ends, and its second request fails.
type stall struct{ asked atomic.Int32 }

func (s *stall) RoundTrip(r *http.Request) (*http.Response, error) {
	body := io.NopCloser(strings.NewReader(four))
	switch s.asked.Add(1) {
	case 1:
		in, out := io.Pipe()
		context.AfterFunc(r.Context(), func() { out.CloseWithError(io.ErrUnexpectedEOF) })
		body = in
	case 2:
		return nil, os.ErrClosed
	}
	return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
}

func TestSchedule(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := &Set{transport: new(stall)}
		defer s.Stop()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		s.Follow(ctx, []Settings{settingsFor(t, "https://list.test/")})
		for i, step := range []struct {
			after time.Duration
			cause Cause
			works bool
		}{{0, "", false}, {fetchTime, Timeout, false}, {time.Hour - time.Minute, Timeout, false}, {time.Minute, Unreachable, false}, {retryTime, "", true}} {
			time.Sleep(step.after)
			synctest.Wait()
			if got := s.Statuses()[0]; got.Cause != step.cause || got.Works != step.works {
				t.Errorf("step %d: %#v", i, got)
			}
		}
	})
}

// A served is a server without a network.
type served struct{ answer atomic.Pointer[[2]string] }

func (s *served) set(modified, text string) { s.answer.Store(&[2]string{modified, text}) }

func (s *served) RoundTrip(*http.Request) (*http.Response, error) {
	a := s.answer.Load()
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Last-Modified": {a[0]}}, Body: io.NopCloser(strings.NewReader(a[1]))}, nil
}

// followServed returns a function that lets time pass, and returns the status then.
func followServed(t *testing.T, server *served) func(time.Duration) Status {
	s, settings := &Set{transport: server}, settingsFor(t, "https://list.test/")
	t.Cleanup(s.Stop)
	settings.StaleAfter = 48 * time.Hour
	s.Follow(t.Context(), []Settings{settings})
	return func(d time.Duration) Status {
		time.Sleep(d)
		synctest.Wait()
		return s.Statuses()[0]
	}
}

func TestFrozenListIsStale(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(1000 * time.Hour)
		server, before := new(served), time.Now().Add(-49*time.Hour)
		server.set(before.UTC().Format(http.TimeFormat), four)
		after := followServed(t, server)
		if got := after(0); !got.Stale || !got.Works || !got.Changed.Equal(before) || !strings.Contains(got.String(), "frozen") {
			t.Errorf("by its server's word: %v", got)
		}
		server.set(time.Now().UTC().Format(http.TimeFormat), "# written anew\n"+four)
		if got := after(time.Hour); !got.Stale {
			t.Errorf("with the same entries: %v", got)
		}
		server.set("Thu, 01 Jan 1970 00:00:00 GMT", four+"e.test\n")
		if got := after(48 * time.Hour); got.Stale || strings.Contains(got.String(), "frozen") {
			t.Errorf("after a change: %v", got)
		}
		if got := after(2 * time.Hour); !got.Stale {
			t.Errorf("by what it has seen: %v", got)
		}
	})
}

func TestShorterEditionIsTakenOnceItLasts(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		server := new(served)
		server.set("", four)
		after := followServed(t, server)
		for i, step := range []struct {
			text    string
			lasts   time.Duration
			entries int
		}{{"a.test", shrinkTime, 4}, {four, time.Hour, 4}, {"a.test", shrinkTime, 4}, {"a.test", time.Hour, 1}} {
			if server.set("", step.text); after(step.lasts).Entries != step.entries {
				t.Errorf("step %d: %v", i, after(0))
			}
		}
	})
}

func TestBrokenDownloadIsNotAskedForSooner(t *testing.T) {
	s, _, _ := follow(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "999")
		_, _ = io.WriteString(w, four)
	})
	if pause := s.update(t.Context(), s.all()[0]); pause != time.Hour || s.Statuses()[0].Cause != Unreachable {
		t.Errorf("the pause is %s: %v", pause, s.Statuses())
	}
}

func TestFiltersAndRowsThatAreOff(t *testing.T) {
	for text, want := range map[string]string{
		"||x.test^$domain=b.test|c.test\n@@||d.test^\n||e.test^$script\n||f.test/*/a^\n||a.test/p.php^$all": "a.test/p.php",
		"||a.test^$all,important": "a.test", "||a.test/p$doc": "a.test/p", "|https://a.test/p|": "a.test/p", "||a.test/$/p^": "a.test/$/p",
		"url,enabled\nhttps://b.test/p,FALSE\nhttps://a.test/p,TRUE": "a.test/p",
	} {
		a, _ := parseAddress(want)
		if e, err := readEdition(strings.NewReader(text), 100); err != nil || len(e.hashes) != 1 || !e.has(a.hash()) {
			t.Errorf("%q: %+v, %v; want only %s", text, e, err, want)
		}
	}
}

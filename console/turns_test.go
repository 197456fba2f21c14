package console

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"

	"sluice/settings"
)

func TestTenantTakesHalfOfThePlaces(t *testing.T) {
	w, places := newWorld(t), make(chan struct{}, 4)
	var leave []func()
	for i, c := range []struct {
		tenant string
		want   bool
	}{{"a", true}, {"a", true}, {"a", false}, {"b", true}, {"c", true}, {"d", false}} {
		q := &call{Request: httptest.NewRequest("POST", "/", nil), who: &person{tenants: map[string]role{c.tenant: admin}}}
		done, ok := w.takePlace(q, places, 0)
		if ok != c.want {
			t.Errorf("request %d gets a place: %t", i, ok)
		}
		if ok {
			leave = append(leave, done)
		}
	}
	for _, done := range leave {
		done()
	}
	if len(places)+len(w.shares.inUse) > 0 {
		t.Errorf("%d places and %d shares are left", len(places), len(w.shares.inUse))
	}
}

func TestCopiesOfAConsoleCountOnTheSameShare(t *testing.T) {
	w, places := newWorld(t), make(chan struct{}, 2)
	copies := []*Console{w.withMemo(), w.withPlan([]settings.Change{{Owner: "new.test", Kind: settings.Domain, Value: "a"}})}
	q := &call{Request: httptest.NewRequest("POST", "/", nil), who: &person{tenants: map[string]role{"a": admin}}}
	done, _ := w.takePlace(q, places, 0)
	defer done()
	for i, c := range copies {
		if leave, ok := c.takePlace(q, places, 0); ok {
			leave()
			t.Errorf("copy %d gives the tenant a second place", i)
		}
	}
}

func TestPackedImportWaitsForItsTurn(t *testing.T) {
	w := newWorld(t)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	w.large <- struct{}{}
	for size, want := range map[int]error{largeBody: nil, largeBody + 1: errManyLarge} {
		_, packed := carry(strings.Repeat("\x00", size))
		q := &call{Request: httptest.NewRequestWithContext(gone, "POST", "/", nil), w: httptest.NewRecorder(), who: &person{all: true}}
		done, _ := w.awaitTurn(&endpoint{path: "/lists/{owner}"}, q)
		q.PostForm = url.Values{"packed": {packed}}
		if _, _, err := readImport(q, "add"); !errors.Is(err, want) {
			t.Errorf("%d bytes: %v", size, err)
		}
		done()
	}
}

func TestPackedImportIsAllocatedOnce(t *testing.T) {
	text := strings.Repeat("a", 16<<20)
	_, packed := carry(text)
	q := &call{Request: httptest.NewRequest("POST", "/", nil), w: httptest.NewRecorder(), who: &person{all: true}}
	q.PostForm, q.takeTurn = url.Values{"packed": {packed}}, func() error { return nil }
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, file, err := readImport(q, "add")
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err != nil || file != text || used > 2*uint64(len(text)) {
		t.Errorf("%d of %d bytes have taken %d: %v", len(file), len(text), used, err)
	}
}

func TestTricklingBodyIsCutOff(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := &patientBody{ReadCloser: r.Body, control: http.NewResponseController(w), patience: 100 * time.Millisecond}
		if _, err := io.Copy(io.Discard, body); !body.isTooSlow() {
			t.Errorf("the body has ended with %v", err)
		}
	}))
	defer server.Close()
	in, out := io.Pipe()
	defer in.Close()
	go func() {
		defer out.Close()
		for range 3000 {
			if _, err := out.Write([]byte("x")); err != nil {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	if answer, err := server.Client().Post(server.URL, "", in); err == nil {
		answer.Body.Close()
	}
}

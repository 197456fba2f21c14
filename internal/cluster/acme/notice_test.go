package acme

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// collectNotices gives the pods' notices to the list that it returns, while *arrives is true.
func (w *world) collectNotices(arrives *bool) *[]string {
	var all []string
	for _, p := range w.pods {
		p.Notify = func(_ context.Context, subject, text string) bool {
			if *arrives {
				all = append(all, subject+"\n"+text)
			}
			return *arrives
		}
	}
	return &all
}

func TestOperatorsAreToldWhenRenewalKeepsFailing(t *testing.T) {
	for want, spoil := range map[string]func(*world, error){
		"port 80 is closed": func(w *world, err error) { w.refusal = err },
		"No store answers":  func(w *world, err error) { w.store.unread = err },
	} {
		w, arrives := newWorld(t), true
		w.start(3)
		notices := w.collectNotices(&arrives)
		pass := func(d time.Duration, n int) {
			t.Helper()
			if w.pass(d); len(*notices) != n {
				t.Fatalf("%s: want %d notices, got %q", want, n, *notices)
			}
		}
		pass(59*day, 0)
		end := w.expect(1).NotAfter.UTC().Format(time.DateOnly)
		spoil(w, errors.New("port 80 is closed"))
		pass(day+23*time.Hour, 0)
		pass(2*time.Hour, 1)
		if got := (*notices)[0]; !strings.Contains(got, want) || !strings.Contains(got, "mx.y.test expires on "+end) {
			t.Error(got)
		}
		pass(2*day, 3)
		arrives = false
		pass(day, 3)
		arrives = true
		pass(notifyAgain, 4)
		spoil(w, nil)
		pass(5*day, 4)
	}
}

func TestOperatorsAreToldByAHostThatRestartsDaily(t *testing.T) {
	w := newWorld(t)
	w.start(1)
	w.pass(0)
	w.refusal, w.now, w.pods = errors.New("port 80 is closed"), w.now.Add(82*day), nil
	w.start(1)
	notices := w.collectNotices(new(true))
	if w.pass(2 * time.Hour); len(*notices) != 1 {
		t.Errorf("%q", *notices)
	}
}

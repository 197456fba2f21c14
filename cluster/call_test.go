package cluster

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestCall(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.rogues = true // one handler panics
		pods := w.grow(4)
		for _, p := range pods {
			p.Handle(1, func(_ context.Context, body []byte) []byte { return append(body, p.name...) })
			p.Handle(2, func(ctx context.Context, body []byte) []byte { <-ctx.Done(); return body })
			p.Handle(3, func(_ context.Context, body []byte) []byte { return []byte{} })
			p.Handle(5, func(_ context.Context, body []byte) []byte { panic("a test") })
		}
		ask := func(kind byte, body []byte, to ...string) map[string][]byte {
			all := map[string][]byte{}
			for m, b := range pods[0].Call(context.Background(), kind, body, to...) {
				all[m.Name] = b
			}
			return all
		}

		for name, b := range ask(1, []byte("hello ")) {
			if string(b) != "hello "+name {
				t.Errorf("%s answers %q", name, b)
			}
		}
		if all := ask(1, nil, pods[2].name, "nobody"); len(all) != 2 || string(all[pods[2].name]) != pods[2].name || all["nobody"] != nil {
			t.Errorf("two that were named answer %q", all)
		}
		if all := ask(3, nil); len(all) != 3 || all[pods[1].name] == nil {
			t.Errorf("an empty answer is %v", all)
		}
		long := bytes.Repeat([]byte("long"), 1<<20)
		if b := ask(1, long, pods[1].name)[pods[1].name]; len(b) != len(long)+len(pods[1].name) {
			t.Errorf("the answer to %d octets has %d", len(long), len(b))
		}
		for _, kind := range []byte{4, 5} { // no handler; a handler that panics
			within(t, "no answer", took(func() {
				if all := ask(kind, nil); len(all) != 3 || all[pods[1].name] != nil {
					t.Errorf("kind %d gets %v", kind, all)
				}
			}), 1, 100*time.Millisecond)
		}
		within(t, "a handler that never ends", took(func() { ask(2, nil) }), callTime, callTime)
		w.stall(func(from, to *pod) bool { return from == pods[3] })
		within(t, "a pod that hangs", took(func() {
			if all := ask(1, nil); len(all) != 3 || all[pods[1].name] == nil || all[pods[3].name] != nil {
				t.Errorf("the others answer %v", all)
			}
		}), callTime, callTime)
	})
}

// Calls wait for their turn, within their 2 s.
func TestCallsWait(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		pods := newWorld(t).grow(2)
		var busy atomic.Int32
		pods[1].Handle(1, func(context.Context, []byte) []byte {
			if busy.Add(1) > maxHandled {
				t.Error("too many calls are handled at once")
			}
			defer busy.Add(-1)
			time.Sleep(callTime * 3 / 10)
			return []byte{}
		})
		for calls, want := range map[int]int{maxHandled + 1: maxHandled + 1, 3 * maxHandled: 3 * maxHandled, maxBacklog + 10: 3 * maxHandled} {
			if n := countAnswers(pods[0].Peer, 1, calls, pods[1].name); n != want {
				t.Errorf("%d of %d calls are answered, want %d", n, calls, want)
			}
			time.Sleep(2 * callTime)
		}
	})
}

package quarantine

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
	"sluice/tracking"
)

// inVirtualTime runs f with a world that begins when a bubble does, on 1 January 2000 at 00:00 UTC.
func inVirtualTime(t *testing.T, f func(t *testing.T, w *world)) {
	t.Helper()
	smtptest.Bubble(t, func(t *testing.T) { f(t, newWorld(t, time.Now)) })
}

// start runs the digests of a pod until the test ends, or stop is called.
func (w *world) start(pod string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { w.desk(pod).Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	w.t.Cleanup(stop)
	return stop
}

// until lets time pass until a moment of the test's first days, "2 08:00".
func until(t *testing.T, clock string) {
	t.Helper()
	to, err := time.Parse("2006-01-2 15:04", "2000-01-"+clock)
	if err != nil || to.Before(time.Now()) {
		t.Fatalf("%s is past, or no time: %v", clock, err)
	}
	time.Sleep(time.Until(to))
	synctest.Wait()
}

// got returns who got a digest since the last call, and at what time.
func (w *world) got() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []string
	for _, s := range w.sent {
		name, _, _ := strings.Cut(s.to, "@")
		all = append(all, s.time.UTC().Format("2 15:04 ")+name)
	}
	w.sent = nil
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func (w *world) want(what, want string) {
	w.t.Helper()
	if got := w.got(); got != want {
		w.t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func TestDigestOnlyOfWhatIsNew(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.start("pod-1")
		until(t, "1 07:00")
		w.hold(time.Now(), ann, "offer")
		w.hold(time.Now(), tom, "blocked", func(o *tracking.Outcome) { o.From = "blocked@x.test" })
		w.listing["blocked@x.test"] = policy.Blocked
		until(t, "1 07:59")
		w.want("before its time", "")
		until(t, "1 12:00")
		w.want("the first day", "1 08:00 ann")
		w.hold(time.Now(), ann, "offer") // its sender tries again
		until(t, "2 12:00")
		w.want("nothing new", "")
		w.hold(time.Now(), ann, "photos")
		w.hold(time.Now(), tom, "photos")
		until(t, "3 12:00")
		w.want("both", "3 08:00 ann, 3 08:00 tom")
	})
}

// A message is listed once, even if its sender tries for longer than pods remember the first attempt.
func TestToldOnceWhenFirstAttemptIsForgotten(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.start("pod-1")
		w.hold(time.Now(), ann, "offer")
		until(t, "1 12:00")
		w.want("new", "1 08:00 ann")
		w.forget()
		w.hold(time.Now(), ann, "offer")
		until(t, "2 12:00")
		w.want("known", "")
	})
}

func TestServerThatSays4xx(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		tries, code := 0, 451
		w.reply = func(to string) wire.Reply {
			if to == ann {
				tries++
				return wire.Reply{Code: code}
			}
			return wire.Reply{Code: 250}
		}
		w.start("pod-1")
		w.hold(time.Now(), ann, "offer")
		w.hold(time.Now(), tom, "offer")
		until(t, "1 08:15")
		w.mu.Lock()
		code = 250
		w.mu.Unlock()
		until(t, "1 12:00")
		w.want("a server that was away", "1 08:00 tom, 1 08:20 ann")

		w.mu.Lock()
		tries, code = 0, 451
		w.mu.Unlock()
		w.hold(time.Now(), ann, "photos")
		until(t, "2 12:00")
		w.mu.Lock()
		if tries != int(patience/again) {
			t.Errorf("%d tries in a day", tries)
		}
		code = 250
		w.mu.Unlock()
		until(t, "3 12:00")
		w.want("away for a day", "3 08:00 ann")

		// After a permanent refusal, nobody tries again.
		w.mu.Lock()
		tries, code = 0, 550
		w.mu.Unlock()
		w.hold(time.Now(), ann, "bikes")
		until(t, "4 12:00")
		if w.mu.Lock(); tries != 1 {
			t.Errorf("%d tries after a 5xx", tries)
		}
		w.mu.Unlock()
	})
}

// Digests wait for a busy pod: messages that only it knows would never be listed.
func TestDigestWaitsForAllPods(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.start("pod-1")
		w.hold(time.Now(), ann, "offer")
		w.silent.Store(true)
		until(t, "1 08:05")
		w.silent.Store(false)
		until(t, "1 12:00")
		w.want("it answers later", "1 08:06 ann")
		w.hold(time.Now(), ann, "photos")
		w.silent.Store(true)
		until(t, "2 12:00")
		w.want("it never does", "2 08:30 ann")
	})
}

func TestDigestAfterTheClockIsSetBack(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		corrected := time.Now().Add(12 * time.Hour)
		w := newWorld(t, func() time.Time {
			if time.Now().Before(corrected) {
				return time.Now().Add(5 * oneDay)
			}
			return time.Now()
		})
		w.start("pod-1")
		until(t, "1 11:00")
		w.hold(w.now(), ann, "dated ahead")
		until(t, "1 13:00")
		w.hold(w.now(), tom, "dated rightly")
		until(t, "2 12:00")
		w.want("the next morning", "2 08:00 ann, 2 08:00 tom")
	})
}

// hold100 holds a message each for 100 mailboxes, and returns who gets a digest at a time.
func (w *world) hold100(id, clock string) string {
	var all []string
	for i := range 100 {
		w.hold(time.Now(), fmt.Sprintf("u%02d@school.test", i), id)
		all = append(all, fmt.Sprintf("%s u%02d", clock, i))
	}
	return strings.Join(all, ", ")
}

func TestPodsShareDigests(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.pods = []string{"pod-1", "pod-2", "pod-3"}
		for _, pod := range w.pods {
			w.start(pod)
		}
		all := w.hold100("offer", "1 08:00")
		until(t, "1 08:05")
		by := map[string]int{}
		for _, s := range w.sent {
			by[s.pod]++
		}
		for _, pod := range w.pods {
			if by[pod] < 15 {
				t.Errorf("%s sent %d of 100", pod, by[pod])
			}
		}
		w.want("each once", all)
		// One more comes, and takes over some mailboxes, which know all already.
		w.mu.Lock()
		w.pods = append(w.pods, "pod-4")
		w.mu.Unlock()
		w.start("pod-4")
		until(t, "1 12:00")
		w.want("again", "")
	})
}

// TestRoundsAtOnce runs the rounds of three pods without virtual time, for the race detector.
func TestRoundsAtOnce(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	w.pods = []string{"pod-1", "pod-2", "pod-3"}
	for i := range 30 {
		w.hold(at("15 07:00"), fmt.Sprintf("u%02d@school.test", i), "offer")
	}
	var running sync.WaitGroup
	for _, pod := range w.pods {
		running.Go(func() { w.desk(pod).round(t.Context(), at("15 08:00")) })
	}
	running.Wait()
	if to := strings.Split(w.got(), ", "); len(to) != 30 || len(slices.Compact(to)) != 30 {
		t.Errorf("%q", to)
	}
}

// If a pod is killed while it sends, another sends the missing digests and repeats none.
func TestPodKilledBetween(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.pods = []string{"pod-1", "pod-2"}
		w.slow = time.Second
		stop := w.start("pod-1")
		w.start("pod-2")
		all := w.hold100("offer", "")
		until(t, "1 08:00")
		time.Sleep(3500 * time.Millisecond)
		w.mu.Lock()
		w.pods = []string{"pod-2"}
		if n := len(w.sent); n < 30 || n > 70 {
			t.Errorf("%d digests had left when the pod died", n)
		}
		w.mu.Unlock()
		stop()
		until(t, "1 12:00")
		got := w.got()
		names := strings.Split(got, ", ")
		for i := range names {
			names[i] = names[i][strings.LastIndexByte(names[i], ' '):]
		}
		slices.Sort(names)
		if got := strings.Join(names, ", "); got != all {
			t.Errorf("%d digests: %s", len(names), got)
		}
	})
}

// Plans differ: times, zones, readers, and none at all.
func TestPlansOfMailboxes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		tokyo := time.FixedZone("", 9*60*60)
		w.plan = func(mailbox string) Plan {
			switch mailbox {
			case ann:
				return Plan{At: []string{"08:00", "16:30"}, Zone: tokyo}
			case tom:
				return Plan{At: []string{"08:00"}, To: "head@school.test"}
			}
			return Plan{}
		}
		w.start("pod-1")
		until(t, "1 07:00")
		for _, mailbox := range []string{ann, tom, "jo@school.test"} {
			w.hold(time.Now(), mailbox, "offer")
		}
		until(t, "1 07:45")
		w.want("Tokyo's afternoon", "1 07:30 ann")
		until(t, "2 12:00")
		text := w.sent[0].text
		w.want("one who reads for another", "1 08:00 head")
		if plain := plainText(t, text); !strings.HasPrefix(plain, "1 message is held for tom@school.test\n") {
			t.Errorf("%s", plain)
		}
	})
}

// After all pods were stopped, messages of earlier digests are not listed again.
func TestStartOfAllPods(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		stop := w.start("pod-1")
		w.hold(time.Now(), ann, "offer")
		until(t, "1 08:30")
		w.want("the first day", "1 08:00 ann")
		stop()
		w.mu.Lock()
		w.notes, w.began = map[[16]byte][]byte{}, time.Now()
		w.mu.Unlock()
		w.start("pod-1")
		w.hold(time.Now(), ann, "photos")
		until(t, "2 12:00")
		text := w.sent[0].text
		w.want("the next", "2 08:00 ann")
		if strings.Contains(text, "offer") {
			t.Error("what was told yesterday is told again")
		}
	})
}

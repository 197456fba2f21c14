package plugin

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"sluice/test/smtptest"
)

// With several times more mail than the workers can check, they still check as much as they can.
func TestOverload(t *testing.T) {
	const workers, limit, length = 2, 2 * time.Second, time.Minute
	for _, work := range []time.Duration{50 * time.Millisecond, 400 * time.Millisecond, 1200 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			p := &pool{name: "m", idle: make(chan *worker, workers)}
			for range workers {
				p.idle <- new(worker)
			}
			var inTime atomic.Int64
			var messages sync.WaitGroup
			for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(work / 7) {
				messages.Go(func() {
					due := time.Now().Add(limit)
					if w, err := p.awaitWorker(t.Context(), due.Add(-p.answerTime(limit))); err == nil {
						time.Sleep(work)
						p.noteAnswer(work)
						if time.Now().Before(due) {
							inTime.Add(1)
						}
						p.idle <- w
					}
				})
			}
			messages.Wait()
			if got, most := inTime.Load(), int64(workers*length/work); got < most*9/10 {
				t.Errorf("%s each: %d answers in time, of %d possible", work, got, most)
			}
			set := &Set{[]*module{{name: "m", pool: p}}}
			if problems := set.Problems(time.Now()); len(problems) != 1 || !strings.Contains(problems[0].What, "no worker was free") {
				t.Errorf("problems: %v", problems)
			}
		})
	}
}

func TestSenderWhoLeavesIsNoFailure(t *testing.T) {
	p := &pool{name: "m"}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.ask(ctx, "", nil, patience); err != context.Canceled || p.health.failed.Load() != nil {
		t.Errorf("%v; failure: %v", err, p.health.failed.Load())
	}
}

func TestFaultsHaveTexts(t *testing.T) {
	for _, f := range faults {
		if faultTexts[f] == "" {
			t.Errorf("%v has no text", f)
		}
	}
}

func TestTerminatedWorkers(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	s, dir := command("m", "field"), t.TempDir()
	s.Workers, s.Values["signals"] = 2, filepath.Join(dir, "*")
	r := newRig(t, s)
	if err := unix.Kill(r.pids()[0], unix.SIGTERM); err != nil { // one that waits for a message
		t.Fatal(err)
	}
	r.awaitLog("got SIGTERM")
	for _, name := range []string{"a", "b"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.want(mail("term"), "m.hit")
	if log := r.log.String(); strings.Count(log, "got SIGTERM") != 3 || strings.Contains(log, "module failed") {
		t.Errorf("log: %s", log)
	}

	r = newRig(t, command("m", "field"))
	r.want(mail("143"), "m.failed") // it ends every worker so
	if log := r.log.String(); strings.Count(log, "got SIGTERM") != 1 || !strings.Contains(log, "reason=exit") {
		t.Errorf("log: %s", log)
	}
}

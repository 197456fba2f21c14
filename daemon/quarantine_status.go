package daemon

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/policy/problem"
)

const (
	// digestGrace is how long rounds may fail before that is reported: 5 minutes. Pods give way while others start.
	digestGrace = 5 * time.Minute
	// longestRound is after how long a round counts as stuck: 2 hours.
	longestRound = 2 * time.Hour
	// digestMemory is how long a failure is reported if no round follows: 25 hours, as digests are daily.
	digestMemory = 25 * time.Hour
)

// A digestWatch knows why this pod's digests do not leave.
type digestWatch struct {
	now func() time.Time

	mu              sync.Mutex // guards the rest
	began           time.Time  // of the round that runs; zero: none does
	obstacle        error      // of the last round
	since, ended    time.Time  // of the rounds in a row that had one
	taken, rejected time.Time  // when a server last took a digest, and last did not
	isRejecting     bool       // not just one mailbox among others: none was taken in the hour before, or since
}

func (w *digestWatch) BeginRound() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = w.now()
}

func (w *digestWatch) EndRound(obstacle error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.obstacle == nil {
		w.since = w.now()
	}
	w.began, w.obstacle, w.ended = time.Time{}, obstacle, w.now()
}

func (w *digestWatch) NoteDigest(isTaken bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.now()
	if isTaken {
		w.taken, w.isRejecting = now, false
		return
	}
	if now.Sub(w.taken) > time.Hour && now.Sub(w.rejected) > time.Hour {
		w.isRejecting = true
	}
	w.rejected = now
}

func (w *digestWatch) problems() (all []problem.Problem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.now()
	say := func(subject, remedy, what string, at time.Time, args ...any) {
		what = fmt.Sprintf(what, append([]any{at.UTC().Format("2 January 15:04 UTC")}, args...)...)
		all = append(all, problem.Problem{
			Code: problem.DigestsFailing, Subject: subject,
			What: what, Remedy: "Quarantined mail stays in the lists. " + remedy,
		})
	}
	if !w.began.IsZero() && now.Sub(w.began) > longestRound {
		say("stuck", "Look for a slow store or mail server.", "The round of digests that began at %s has not ended", w.began)
	}
	if w.obstacle != nil && w.ended.Sub(w.since) >= digestGrace && now.Sub(w.ended) < digestMemory {
		say("held up", "Digests follow by themselves once all pods and stores answer.", "Digests are held up since %s: %v", w.since, w.obstacle)
	}
	if w.isRejecting && now.Sub(w.rejected) < digestMemory {
		say("rejected", `The log has the code, under "digest deferred" or "digest refused". The server must take mail from the null sender.`,
			"No mail server accepts the digests; the last attempt was at %s", w.rejected)
	}
	return all
}

func (w *digestWatch) writeGauges(out io.Writer) {
	metrics.WriteGaugeUint64(out, "sluice_digests_failing", uint64(min(len(w.problems()), 1)))
}

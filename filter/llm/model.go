package llm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"reflect"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

const (
	// mostAnswers is the number of answers that are remembered: 16,384, some 3 MiB.
	mostAnswers = 1 << 14
	// answerLife is how long: a day, within which every sender tries again.
	answerLife = day
)

// A Model asks one server, within the limits of its Settings. It is safe for concurrent use.
type Model struct {
	settings Settings
	client   *client
	budget   *budget
	turns    chan struct{} // has a value for each request under way
	log      *slog.Logger

	ctx    context.Context // of test requests
	cancel context.CancelFunc

	mu      sync.Mutex // guards the rest
	answers *simplelru.LRU[[sha256.Size]byte, *asking]
	health  health
}

// An asking is the one question about all copies of an excerpt.
type asking struct {
	done chan struct{} // closed when the rest is set
	word Word
	why  Cause

	began time.Time
}

// New returns a model. It makes no request yet. log may be nil.
func New(s Settings, log *slog.Logger) *Model { return newModel(s, log, newTransport(&s)) }

func newModel(s Settings, log *slog.Logger, transport http.RoundTripper) *Model {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	m := &Model{settings: s, budget: new(budget), turns: make(chan struct{}, s.AtOnce), log: log}
	m.health.shortages = map[Cause]time.Time{}
	m.client = &client{Settings: &m.settings, transport: transport}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.answers, _ = simplelru.NewLRU[[sha256.Size]byte, *asking](mostAnswers, nil) // it fails only for a size below 1
	return m
}

func (m *Model) isSame(other *Model) bool { return reflect.DeepEqual(m.settings, other.settings) }

// Close ends the test requests. Messages can still be asked about.
func (m *Model) Close() {
	m.cancel()
	if t, is := m.client.transport.(*http.Transport); is {
		t.CloseIdleConnections()
	}
}

// A Question is about one message.
type Question struct {
	Excerpt string
	Sender  string // whose share of the day it takes: a proven sender, or else a network
	Tenant  string
	Tenants int // of the installation
	// Large is set if the message may have to come again for its marks. Then the lack of an answer is remembered too.
	Large bool
	// Hurried is set if the message cannot wait. It only gets an answer that is remembered.
	Hurried bool
}

// Ask returns the answer about a message within the deadline. A request is made only if no copy has had one.
func (m *Model) Ask(ctx context.Context, q Question) (a Answer) {
	began, key := time.Now(), sha256.Sum256([]byte(q.Excerpt))
	ctx, cancel := context.WithTimeout(ctx, m.settings.Deadline)
	defer cancel()
	if one, isFirst := m.join(key); isFirst {
		defer func() { m.settle(key, one, a, q.Large) }()
		a = m.request(ctx, &q)
	} else {
		a = one.await(ctx, q.Hurried)
	}
	a.Took = time.Since(began)
	if a.Requests == 0 {
		reason := string(a.Cause)
		if a.Word != "" {
			reason = detailRemembered
		}
		metrics.GetOrCreateCounter(`sluice_llm_unasked_total{reason="` + reason + `"}`).Inc()
	}
	return a
}

// join returns the asking about an excerpt. If the caller is the first, it must settle it.
func (m *Model) join(key [sha256.Size]byte) (one *asking, isFirst bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if one, known := m.answers.Get(key); known && time.Since(one.began) < answerLife {
		return one, false
	}
	one = &asking{done: make(chan struct{}), began: time.Now()}
	m.answers.Add(key, one)
	return one, true
}

// settle passes an answer on to the copies that wait, and keeps it for later ones unless they might fare better.
func (m *Model) settle(key [sha256.Size]byte, one *asking, a Answer, large bool) {
	one.word, one.why = a.Word, a.Cause
	close(one.done)
	m.mu.Lock()
	defer m.mu.Unlock()
	if final := a.Requests > 0 && (large || a.Cause == refused || a.Cause == filtered || a.Cause == nonsense || a.Cause == cutOff); a.Word == "" && !final {
		m.answers.Remove(key)
	}
}

func (one *asking) await(ctx context.Context, hurried bool) Answer {
	select {
	case <-one.done:
	default:
		if hurried {
			return Answer{Cause: crowded}
		}
		select {
		case <-one.done:
		case <-ctx.Done():
			return Answer{Cause: classifyError(ctx, nil)}
		}
	}
	return Answer{Word: one.word, Cause: one.why}
}

// request waits for a turn and asks the server, unless a limit forbids that.
func (m *Model) request(ctx context.Context, q *Question) (a Answer) {
	if m.isPaused() {
		return Answer{Cause: paused}
	}
	defer func() { m.note(a) }()
	a.Cause = m.budget.check(m.settings.PerDay, q)
	if a.Cause != "" {
		return a
	}
	if ctx.Err() != nil {
		return Answer{Cause: abandoned}
	}
	if q.Hurried {
		return Answer{Cause: crowded}
	}
	// A request that begins just before the deadline is wasted, and in a long queue all would.
	patience := time.NewTimer(m.settings.Deadline / 2)
	defer patience.Stop()
	select {
	case m.turns <- struct{}{}:
		defer func() { <-m.turns }()
	case <-patience.C:
		return Answer{Cause: queued}
	case <-ctx.Done():
		return Answer{Cause: abandoned}
	}
	end, _ := ctx.Deadline()
	lastRetry := end.Add(-m.settings.Deadline / 10) // the rest is for its answer
	a, _ = m.client.ask(ctx, q.Excerpt, limits{m.settings.Deadline, lastRetry, func() Cause {
		if m.isPaused() {
			return paused
		}
		return m.budget.charge(m.settings.PerDay, q)
	}})
	return a
}

// loadFactor is how many deadlines a request gets that may have to load the model: 3. Ollama gives up loading when its
// client leaves, so with a single one it might never finish.
const loadFactor = 3

// trialPatience is how long Try waits for a busy server: 70 s, as services count requests by the minute.
const trialPatience = 70 * time.Second

// Try asks about an excerpt for a command. Only time limits it, and nothing is remembered.
func (m *Model) Try(ctx context.Context, excerpt string, mayLoad bool) Answer {
	l := limits{m.settings.Deadline, time.Now().Add(trialPatience), chargeNothing}
	if mayLoad {
		l.each *= loadFactor
	}
	a, _ := m.client.ask(ctx, excerpt, l)
	return a
}

// secondsBuckets reach from a server on a GPU to the longest deadline.
var secondsBuckets = []float64{0.1, 0.25, 0.5, 1, 2, 5, 10, 20, 60, 120}

func countRequest(a Answer) {
	metrics.GetOrCreateCounter(`sluice_llm_requests_total{result="` + string(a.Word) + string(a.Cause) + `"}`).Inc()
	metrics.GetOrCreateCounter(`sluice_llm_tokens_total{kind="prompt"}`).Add(a.PromptTokens)
	metrics.GetOrCreateCounter(`sluice_llm_tokens_total{kind="answer"}`).Add(a.AnswerTokens)
	metrics.GetOrCreatePrometheusHistogramExt("sluice_llm_request_seconds", secondsBuckets).Update(a.Took.Seconds())
}

// WriteGauges writes the model's state for /metrics.
func (m *Model) WriteGauges(w io.Writer) {
	var isPaused uint64
	if m.isPaused() {
		isPaused = 1
	}
	metrics.WriteGaugeUint64(w, "sluice_llm_paused", isPaused)
	metrics.WriteGaugeUint64(w, "sluice_llm_requests_left", uint64(m.budget.left(m.settings.PerDay)))
}

// String names the model and its server.
func (m *Model) String() string { return fmt.Sprintf("%q at %s", m.settings.Model, m.settings.Where()) }

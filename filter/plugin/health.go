package plugin

import (
	"cmp"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/policy"
	"sluice/policy/problem"
)

// failureShown is how long the status page shows that a module has failed: 10 min.
const failureShown = 10 * time.Minute

var secondsBuckets = []float64{0.001, 0.005, 0.025, 0.1, 0.5, 2, 10}

// health is the state of a pool for operators.
type health struct {
	wanted   int
	ready    atomic.Int32            // workers that have sent their hello and not failed since
	failed   atomic.Pointer[failure] // the last one; nil: there was none
	startErr atomic.Pointer[string]  // why the last replacement did not start; nil: it did
	seconds  *metrics.PrometheusHistogram
}

type failure struct {
	at     time.Time
	reason error // one of faults
}

// faultTexts say on the status page what a module has done.
var faultTexts = map[error]string{
	errExit:     "it ended",
	errDeadline: "it did not answer within its deadline",
	errFrame:    "it wrote a bad frame",
	errFlood:    "it wrote too many frames",
	errRule:     "it named a rule that it has not declared",
	errBusy:     "no worker was free; it may need more workers",
	errMemory:   "events did not fit into limits.memory or max_size",
}

func (h *health) init(module string, workers int) {
	h.wanted = workers
	h.ready.Store(int32(workers))
	h.seconds = metrics.GetOrCreatePrometheusHistogramExt(fmt.Sprintf("sluice_module_seconds{module=%q}", module), secondsBuckets)
	for _, f := range faults {
		faultCounter(module, f.Error()) // increase() misses the first step of a new series
	}
	faultCounter(module, "start")
}

func faultCounter(module, reason string) *metrics.Counter {
	return metrics.GetOrCreateCounter(fmt.Sprintf("sluice_module_failures_total{module=%q,reason=%q}", module, reason))
}

// noteFault counts and logs a failure. Only the kind of the fault is logged, as err may quote mail.
func (p *pool) noteFault(err error) {
	reason := faultOf(err).Error()
	p.health.failed.Store(&failure{time.Now(), faultOf(err)})
	faultCounter(p.name, reason).Inc()
	if p.report.Log != nil {
		p.report.Log.Warn("module failed", "module", p.name, "reason", reason)
	}
	if p.report.Stderr != nil {
		fmt.Fprintf(p.report.Stderr, "module %s failed: %v\n", p.name, err)
	}
}

// noteTerminated logs that SIGTERM has ended a worker.
func (p *pool) noteTerminated() {
	if p.report.Log != nil {
		p.report.Log.Info("a module's worker got SIGTERM and is replaced", "module", p.name)
	}
}

// noteStart records how the start of a replacement ended. That worker has seen no mail, so err can be logged.
func (p *pool) noteStart(err error) {
	if err == nil {
		p.health.startErr.Store(nil)
		return
	}
	text := err.Error()
	faultCounter(p.name, "start").Inc()
	if before := p.health.startErr.Swap(&text); p.report.Log != nil && (before == nil || *before != text) {
		p.report.Log.Error("module does not start", "module", p.name, "error", text)
	}
}

// Problems returns the modules that lack workers or have failed lately. s may be nil.
func (s *Set) Problems(now time.Time) (all []problem.Problem) {
	for _, m := range s.all() {
		h := &m.pool.health
		ready, failed := int(h.ready.Load()), h.failed.Load()
		effect := "Mail that it could not check passes, as its on_failure says."
		if cmp.Or(m.onFailure, policy.Closed) == policy.Closed {
			effect = "For mail that it could not check, senders get 451 and try again."
		}
		p := problem.Problem{Code: problem.ModuleFailing, Subject: m.name, Remedy: effect + ` "sluice scan --config" with such a message shows the module's own errors.`}
		if why := h.startErr.Load(); why != nil && ready < h.wanted {
			p.What = fmt.Sprintf("The module %s has %d of %d workers: %s", m.name, ready, h.wanted, *why)
			if ready == 0 {
				p.Code = problem.ModuleDown
			}
			all = append(all, p)
		} else if failed != nil && now.Sub(failed.at) < failureShown {
			when := failed.at.UTC().Format("15:04 UTC")
			p.What = fmt.Sprintf("The module %s failed at %s: %s", m.name, when, faultTexts[failed.reason])
			all = append(all, p)
		}
	}
	return all
}

// WriteGauges writes the gauges of the Set in force, if it has modules.
func (h *Host) WriteGauges(w io.Writer) {
	modules := h.current.Load().all()
	if len(modules) == 0 {
		return
	}
	metrics.WriteGaugeUint64(w, "sluice_module_memory_bytes_in_use", uint64(h.held.Load()))
	for _, m := range modules {
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_module_workers{module=%q}", m.name), uint64(m.pool.health.ready.Load()))
	}
}

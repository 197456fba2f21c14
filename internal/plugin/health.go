package plugin

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

// failureShown is how long the status page shows that a module has failed: 10 min.
const failureShown = 10 * time.Minute

var secondsBuckets = []float64{0.001, 0.005, 0.025, 0.1, 0.5, 2, 10}

// health is the state of a pool for operators.
type health struct {
	wanted   int
	ready    atomic.Int32           // workers that have sent their hello and not failed since
	failed   atomic.Int64           // when the module last failed, in Unix seconds
	startErr atomic.Pointer[string] // why the last replacement did not start; nil: it did
	seconds  *metrics.PrometheusHistogram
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

func (h *health) noteFailure() { h.failed.Store(time.Now().Unix()) }

// noteFault counts and logs what a worker did wrong. Only the kind of the fault is logged, as err may quote mail.
func (p *pool) noteFault(err error) {
	reason := faultOf(err).Error()
	p.health.noteFailure()
	faultCounter(p.name, reason).Inc()
	if p.report.Log != nil {
		p.report.Log.Warn("module failed", "module", p.name, "reason", reason)
	}
	if p.report.Stderr != nil {
		fmt.Fprintf(p.report.Stderr, "module %s failed: %v\n", p.name, err)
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

// A Problem is a module that needs an operator's attention.
type Problem struct {
	What string
	Down bool // no worker runs
}

// Problems returns the modules that lack workers or have failed lately. s may be nil.
func (s *Set) Problems(now time.Time) (all []Problem) {
	for _, m := range s.all() {
		h := &m.pool.health
		ready, failed := int(h.ready.Load()), time.Unix(h.failed.Load(), 0)
		if why := h.startErr.Load(); why != nil && ready < h.wanted {
			all = append(all, Problem{fmt.Sprintf("The module %s has %d of %d workers: %s", m.name, ready, h.wanted, *why), ready == 0})
		} else if now.Sub(failed) < failureShown {
			all = append(all, Problem{fmt.Sprintf("The module %s failed at %s", m.name, failed.UTC().Format("15:04 UTC")), false})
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

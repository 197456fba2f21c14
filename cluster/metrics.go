package cluster

import "github.com/VictoriaMetrics/metrics"

var (
	// refused counts entries for which the table had no room.
	refused = map[kind]*metrics.Counter{
		greylistKind: metrics.NewCounter(`sluice_cluster_refused_total{kind="greylist"}`),
		registerKind: metrics.NewCounter(`sluice_cluster_refused_total{kind="register"}`),
	}
	// engineLookups counts look-ups in Redis, late ones included.
	engineLookups = map[kind]*metrics.Counter{
		greylistKind:   metrics.NewCounter(`sluice_cluster_engine_lookups_total{kind="greylist"}`),
		knownKind:      metrics.NewCounter(`sluice_cluster_engine_lookups_total{kind="known"}`),
		reputationKind: metrics.NewCounter(`sluice_cluster_engine_lookups_total{kind="reputation"}`),
		registerKind:   metrics.NewCounter(`sluice_cluster_engine_lookups_total{kind="register"}`),
		labelKind:      metrics.NewCounter(`sluice_cluster_engine_lookups_total{kind="label"}`),
	}
	// confirmSeconds is how long new triplets and notes waited for all pods to confirm them.
	confirmSeconds = metrics.NewPrometheusHistogramExt("sluice_cluster_confirm_seconds",
		[]float64{.0005, .001, .002, .005, .01, .025, .05, .1, .25})

	engineFailures = metrics.NewCounter("sluice_cluster_engine_failures_total") // requests that Redis did not answer
	engineLost     = metrics.NewCounter("sluice_cluster_engine_lost_total")     // writes that Redis did not take
	engineErrors   = metrics.NewCounter("sluice_cluster_engine_errors_total")   // error replies, and failed attempts to connect
	engineLate     = metrics.NewCounter("sluice_cluster_engine_late_total")     // look-ups for which a session did not wait
)

func snapshots(cause string) *metrics.Counter {
	return metrics.GetOrCreateCounter(`sluice_cluster_snapshots_total{cause="` + cause + `"}`)
}

package podcheck

import "testing"

func TestHistogram(t *testing.T) {
	var h histogram
	for range 2 { // two pods
		h.read(`sluice_cluster_confirm_seconds_bucket{le="0.001"} 4
sluice_cluster_confirm_seconds_bucket{le="0.25"} 9
sluice_cluster_confirm_seconds_bucket{le="+Inf"} 10
sluice_cluster_confirm_seconds_count 10
sluice_added_latency_seconds_bucket{le="0.001"} 100
`, waitMetric)
	}
	if h.quantile(0.3) != 0.001 || h.quantile(0.5) != 0.25 || h.above(0.25) != 2 {
		t.Errorf("quantiles %v, %v; %v above 0.25", h.quantile(0.3), h.quantile(0.5), h.above(0.25))
	}
}

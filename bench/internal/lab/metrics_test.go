package lab

import (
	"testing"

	"sluice/bench/internal/process"
)

func TestParseRSSAndMetric(t *testing.T) {
	status := "Name:\tx\nVmHWM:\t    4096 kB\nVmRSS:\t    2048 kB\nThreads: 1\n"
	for field, want := range map[string]int64{"VmRSS": 2 << 20, "VmHWM": 4 << 20, "VmSwap": 0} {
		if n, err := process.ParseStatus(status, field); n != want || (err == nil) != (want > 0) {
			t.Errorf("%s %d, %v; want %d", field, n, err, want)
		}
	}
	text := "go_memstats_mallocs_total_x 1\n# a comment\ngo_memstats_mallocs_total 1.5e+06\n"
	if v, err := metricIn(text, MallocsMetric); err != nil || v != 1.5e6 {
		t.Errorf("metric %v, %v", v, err)
	}
	if _, err := metricIn(text, "absent"); err == nil {
		t.Error("no error for a missing metric")
	}
}

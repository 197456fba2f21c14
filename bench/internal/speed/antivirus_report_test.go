package speed

import (
	"testing"

	"sluice/bench/internal/report"
)

// Beyond the window the figure is the time after the last octet; inside it, the added
// time beyond all that clamd alone needs.
func TestSummariseAntivirus(t *testing.T) {
	samples := []antivirusSample{
		{Round: 1, Size: 50e3, Clamd: 10, ClamdEnd: 8, End: 31, Plain: 1},
		{Round: 1, Size: 5e6, Clamd: 200, ClamdEnd: 100, End: 130, Plain: 10},
		{Round: 2, Size: 50e3, Clamd: 20, ClamdEnd: 16, End: 25, Plain: 5},
		{Round: 2, Size: 5e6, Clamd: 200, ClamdEnd: 200, End: 220, Plain: 10},
		{Round: 3, Size: 50e3, Clamd: 10, ClamdEnd: 8, End: 62, Plain: 2},
	}
	small := summariseAntivirus(samples, 50e3)
	if small.Over != (report.Spread{Min: 0, Median: 20, Max: 50}) || small.Added != (report.Spread{Min: 20, Median: 30, Max: 60}) {
		t.Errorf("50 kB: %+v", small)
	}
	large := summariseAntivirus(samples, 5e6)
	if large.Ratio != (report.Spread{Min: 1.1, Median: 1.2000000000000002, Max: 1.3}) || large.Inside {
		t.Errorf("5 MB: %+v", large)
	}
}

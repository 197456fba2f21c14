package speed

import (
	"testing"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/report"
)

func TestSummarise(t *testing.T) {
	var samples []sample
	for round, pair := range [][2]float64{{110, 100}, {60, 50}, {90, 100}} {
		samples = append(samples, sample{Round: round, Peer: lab.PeerSluice, Size: 50e3, Rate: pair[0], CPU: 0.4},
			sample{Round: round, Peer: lab.PeerHAProxy, Size: 50e3, Rate: pair[1]})
	}
	m := summarise(samples, lab.PeerHAProxy, 50e3)
	if m.SluiceToThis != (report.Spread{Min: 0.9, Median: 1.1, Max: 1.2}) {
		t.Errorf("ratio %v", m.SluiceToThis)
	}
}

func TestRatiosToPeers(t *testing.T) {
	samples := []sample{{Peer: lab.PeerSluice, Size: 9, Rate: 70, CPU: 1}, {Peer: lab.PeerBaseline, Size: 9, Rate: 50, CPU: 2.5}, {Peer: lab.PeerHAProxy, Size: 9, Rate: 100}}
	if rate, cpu := summarise(samples, lab.PeerHAProxy, 9).SluiceToThis, summarise(samples, lab.PeerBaseline, 9).SluiceCPU; rate.Median != 0.7 || cpu.Median != 0.4 {
		t.Errorf("%+v, %+v", rate, cpu)
	}
}

package speed

import (
	"strings"
	"testing"
	"time"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/report"
)

func TestMXSummary(t *testing.T) {
	samples := []mxSample{
		{Round: 1, Peer: lab.PeerSluice, Kind: mxDay, CPU: 1}, {Round: 2, Peer: lab.PeerSluice, Kind: mxDay, CPU: 3}, {Round: 1, Peer: lab.PeerSluice, Kind: mxListed, CPU: 9},
		{Round: 1, Peer: lab.PeerSetup, Kind: mxDay, CPU: 5}, {Round: 2, Peer: lab.PeerSetup, Kind: mxDay, CPU: 5},
		{Round: 1, Peer: lab.PeerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 10, Seconds: 2, added: []time.Duration{1e6, 9e6}},
		{Round: 2, Peer: lab.PeerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 8, Seconds: 2, added: []time.Duration{2e6}, Refused: refusals{"554 no": 2}},
	}
	s := summariseMX(samples, lab.PeerPostscreen, mxDay)
	if s.SluiceCPU != (report.Spread{Min: 0.1, Median: 0.2, Max: 0.3}) || s.SetupCPU.Median != 0.5 || s.Rate != (report.Spread{Min: 4, Median: 4.5, Max: 5}) || s.AddedP50 != 2 || s.AddedP99 != 9 || s.Refused.total() != 2 {
		t.Errorf("%+v", s)
	}
}

// A peer that asks about few messages would seem cheap for the wrong reason.
func TestMXReportsRequests(t *testing.T) {
	m, r := &mxRun{kinds: []mxKind{mxMail}, peers: []*lab.Peer{{Name: lab.PeerModel}}}, &report.Result{}
	m.report(r, []mxSample{
		{Round: 1, Peer: lab.PeerModel, Kind: mxMail, Seconds: 1, Accepted: 10, Requests: 9},
		{Round: 2, Peer: lab.PeerModel, Kind: mxMail, Seconds: 1, Accepted: 10, Requests: 8},
	})
	if text := printed(r); !strings.Contains(text, "17 requests to the model for 20 accepted messages") {
		t.Error(text)
	}
}

// printed returns the text of a result, with single spaces.
func printed(r *report.Result) string {
	var b strings.Builder
	r.Print(&b)
	return strings.Join(strings.Fields(b.String()), " ")
}

package main

import (
	"fmt"
	"slices"
)

// sideFigures is what the command "sidebyside" writes as JSON.
type sideFigures struct {
	Sessions int           `json:"sessions"`
	Kept     bool          `json:"kept_connections"`
	Summary  []sideSummary `json:"summary"`
	Samples  []sample      `json:"samples"`
}

// A sideSummary combines all rounds for one peer and one message size.
type sideSummary struct {
	Peer           string   `json:"peer"`
	Size           int      `json:"size"`
	Rate           spread   `json:"messages_per_second"`
	CPU            spread   `json:"cpu_ms_per_message"`
	ToHAProxy      spread   `json:"ratio_to_haproxy"`          // its rate divided by HAProxy's in the same round
	SluiceToThis   spread   `json:"ratio_of_sluice_to_it"`     // Sluice's rate divided by its rate in the same round
	SluiceCPU      spread   `json:"cpu_ratio_of_sluice_to_it"` // likewise for the CPU time
	Sent           int      `json:"sent"`                      // in all rounds
	Refused        refusals `json:"refused,omitempty"`
	RoundsMeasured int      `json:"rounds"`
}

// byRound returns one figure of one peer and size, by round.
func byRound(samples []sample, name string, size int, figure func(sample) float64) map[int]float64 {
	m := map[int]float64{}
	for _, s := range samples {
		if s.Peer == name && s.Size == size {
			m[s.Round] = figure(s)
		}
	}
	return m
}

func rateOf(s sample) float64 { return s.Rate }
func cpuOf(s sample) float64  { return s.CPU }

// summarise combines the samples of one peer and size, and compares them with HAProxy's and Sluice's
// of the same rounds.
func summarise(samples []sample, name string, size int) sideSummary {
	rates := byRound(samples, name, size, rateOf)
	list := func(m map[int]float64) (values []float64) {
		for _, v := range m {
			values = append(values, v)
		}
		return values
	}
	sent, refused := 0, refusals{}
	for _, s := range samples {
		if s.Peer == name && s.Size == size {
			sent += s.Messages + s.Refused.total()
			for reply, n := range s.Refused {
				refused[reply] += n
			}
		}
	}
	return sideSummary{
		SluiceCPU: spreadOf(paired(byRound(samples, peerSluice, size, cpuOf), byRound(samples, name, size, cpuOf))),
		Peer:      name, Size: size, Sent: sent, Refused: refused, RoundsMeasured: len(rates),
		Rate:         spreadOf(list(rates)),
		CPU:          spreadOf(list(byRound(samples, name, size, cpuOf))),
		ToHAProxy:    spreadOf(paired(rates, byRound(samples, peerHAProxy, size, rateOf))),
		SluiceToThis: spreadOf(paired(byRound(samples, peerSluice, size, rateOf), rates)),
	}
}

// report adds tables, figures and targets to r.
func (s *sideRun) report(r *result, samples []sample) {
	figures := sideFigures{Sessions: s.sessions, Kept: s.kept, Samples: samples}
	for _, size := range s.sizes {
		t := &table{head: []string{"", "messages/s", "(lowest to highest)", "to HAProxy", "(spread)", "Sluice to it", "(spread)", "CPU ms", "Sluice's to it", "refused"}}
		for _, p := range s.peers {
			m := summarise(samples, p.name, size)
			figures.Summary = append(figures.Summary, m)
			t.add(p.label, fmt.Sprintf("%.0f", m.Rate.Median), fmt.Sprintf("%.0f to %.0f", m.Rate.Min, m.Rate.Max),
				ratioCell(m.ToHAProxy), spreadCell(m.ToHAProxy), ratioCell(m.SluiceToThis), spreadCell(m.SluiceToThis),
				cpuCell(m.CPU.Median), ratioCell(m.SluiceCPU), fmt.Sprintf("%d of %d", m.Refused.total(), m.Sent))
			if len(m.Refused) > 0 {
				reply := m.Refused.commonest()
				r.note("%s, %s: refused mail counts as time and CPU, but not as messages; %d times %q", p.label, s.nameSize(size), m.Refused[reply], reply)
			}
		}
		r.table(s.nameSize(size)+": median of the rounds; ratios are taken within each round", t)
	}
	r.Figures = figures
	if !s.kept {
		r.Targets = s.targets(figures.Summary)
	}
	r.noteRounds(s.rounds)
}

// nameSize returns a size as a heading.
func (s *sideRun) nameSize(size int) string {
	if s.mailFolder != "" {
		return fmt.Sprintf("%.0f kB on average", float64(size)/1e3)
	}
	return formatSize(size)
}

func ratioCell(s spread) string {
	if s.Median == 0 {
		return "–"
	}
	return fmt.Sprintf("%.2f", s.Median)
}

func spreadCell(s spread) string {
	if s.Median == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f to %.2f", s.Min, s.Max)
}

func cpuCell(ms float64) string {
	if ms == 0 {
		return "–"
	}
	return fmt.Sprintf("%.2f", ms)
}

// A ratioTarget is the least ratio of Sluice's rate to that of a peer, at one size.
type ratioTarget struct {
	peer  string
	size  int
	ratio float64
}

// The targets. Real mail has content to decode, unpack and inspect, so its target beside HAProxy is
// lower than that of filler.
var (
	forwarderTargets = []ratioTarget{
		{peerHAProxy, 2e3, 1}, {peerHAProxy, 50e3, 1}, {peerHAProxy, 1e6, 0.95},
		{peerPostfix, 50e3, 1.8}, {peerHaraka, 50e3, 7},
	}
	mixedTargets    = []ratioTarget{{peerRspamd, 50e3, 10}}
	outgoingTargets = []ratioTarget{{peerRspamd, 50e3, 3}}
)

// targets returns the targets for all peers and sizes that were measured.
func (s *sideRun) targets(all []sideSummary) []target {
	wanted := forwarderTargets
	if s.mail != nil {
		wanted = mixedTargets
	}
	if s.mailFolder != "" {
		wanted = []ratioTarget{{peerHAProxy, s.sizes[0], 0.75}}
	}
	if s.outgoing != nil {
		wanted = outgoingTargets
	}
	find := func(name string, size int) (sideSummary, bool) {
		i := slices.IndexFunc(all, func(m sideSummary) bool { return m.Peer == name && m.Size == size })
		if i < 0 {
			return sideSummary{}, false
		}
		return all[i], true
	}
	var targets []target
	for _, w := range wanted {
		if m, ok := find(w.peer, w.size); ok && m.SluiceToThis.Median > 0 {
			what := fmt.Sprintf("Sluice to %s at %s", peerNamed(w.peer).label, s.nameSize(w.size))
			targets = append(targets, atLeast(what, "%.2f", w.ratio, m.SluiceToThis.Median))
		}
	}
	if m, ok := find(peerSluice, 2e3); ok && s.outgoing != nil {
		targets = append(targets, atMost("Sluice's CPU for a signed message of 2 kB, ms", "%.2f", 3, m.CPU.Median))
	}
	if s.mailFolder != "" {
		if m, ok := find(peerBaseline, s.sizes[0]); ok && m.SluiceCPU.Median > 0 {
			targets = append(targets, atMost("Sluice's CPU a message to the baseline's (for d1e4c584)", "%.2f", 0.5, m.SluiceCPU.Median))
		}
	}
	return targets
}

// chart returns a chart with a panel for each size.
func (s *sideRun) chart(r *result, samples []sample) []byte {
	c := barChart{title: r.Title, footer: r.footer()}
	for _, size := range s.sizes {
		p := panel{title: s.nameSize(size), unit: "messages/s"}
		for _, q := range s.peers {
			m := summarise(samples, q.name, size)
			b := bar{label: q.label, value: m.Rate, strong: q.name == peerSluice}
			if m.ToHAProxy.Median > 0 && q.name != peerHAProxy {
				b.remark = fmt.Sprintf("%.2f × HAProxy", m.ToHAProxy.Median)
			}
			p.bars = append(p.bars, b)
		}
		c.panels = append(c.panels, p)
	}
	return c.svg()
}

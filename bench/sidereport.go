package main

import (
	"fmt"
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

// report adds tables and figures to r.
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

package main

import (
	"fmt"
	"slices"
	"time"
)

// mxFigures is what the command "mx" writes as JSON.
type mxFigures struct {
	Summary []mxSummary `json:"summary"`
	Samples []mxSample  `json:"samples"`
}

// An mxSummary combines all rounds for one peer and one kind.
type mxSummary struct {
	Peer      string   `json:"peer"`
	Kind      mxKind   `json:"kind"`
	CPU       spread   `json:"cpu_ms_per_connection"`
	SluiceCPU spread   `json:"cpu_ratio_of_sluice_to_it"` // in the same round
	SetupCPU  spread   `json:"cpu_ratio_of_setup_to_it"`
	Rate      spread   `json:"per_second"` // accepted messages for the kinds mail and day, else connections
	Questions spread   `json:"dns_questions_per_connection"`
	Memory    spread   `json:"memory_mib"`
	AddedP50  float64  `json:"added_p50_ms"` // of the messages of all rounds
	AddedP99  float64  `json:"added_p99_ms"`
	Accepted  int      `json:"accepted"` // likewise
	Requests  int      `json:"llm_requests,omitempty"`
	Refused   refusals `json:"refused,omitempty"`
	Listed    refusals `json:"listed,omitempty"`
}

// summariseMX combines the samples of one peer and kind.
func summariseMX(samples []mxSample, name string, kind mxKind) mxSummary {
	sum := mxSummary{Peer: name, Kind: kind, Refused: refusals{}, Listed: refusals{}}
	ours, setUp, theirs := map[int]float64{}, map[int]float64{}, map[int]float64{}
	var rates, questions, memory []float64
	var added []time.Duration
	for _, s := range samples {
		if s.Kind == kind && s.Peer == peerSluice {
			ours[s.Round] = s.CPU
		}
		if s.Kind == kind && s.Peer == peerSetup {
			setUp[s.Round] = s.CPU
		}
		if s.Kind != kind || s.Peer != name {
			continue
		}
		done := s.Connections
		if kind == mxMail || kind == mxDay {
			done = s.Accepted
		}
		theirs[s.Round] = s.CPU
		rates, questions, memory = append(rates, float64(done)/s.Seconds), append(questions, s.Questions), append(memory, float64(s.Memory)/(1<<20))
		added = append(added, s.added...)
		sum.Accepted, sum.Requests = sum.Accepted+s.Accepted, sum.Requests+s.Requests
		for reply, n := range s.Refused {
			sum.Refused[reply] += n
		}
		for reply, n := range s.Listed {
			sum.Listed[reply] += n
		}
	}
	sum.CPU, sum.SluiceCPU, sum.SetupCPU = spreadOf(values(theirs)), spreadOf(paired(ours, theirs)), spreadOf(paired(setUp, theirs))
	sum.Rate, sum.Questions, sum.Memory = spreadOf(rates), spreadOf(questions), spreadOf(memory)
	sum.AddedP50, sum.AddedP99 = ms(quantile(added, 0.5)), ms(quantile(added, 0.99))
	return sum
}

// report adds a table for each kind, and the figures, to r.
func (m *mxRun) report(r *result, samples []mxSample) {
	figures := mxFigures{Samples: samples}
	for _, kind := range m.kinds {
		t := &table{head: []string{"", "CPU ms a connection", "Sluice's to it", "as set up, to it", "DNS questions"}}
		caption := fmt.Sprintf("%s, %d clients at a time", kindLabels[kind], m.sessions)
		switch kind {
		case mxDay:
			caption = fmt.Sprintf("the day, %g connections a second: 60 %% listed, 20 %% unknown, 20 %% mail", m.rate)
			t.head = append(t.head, "added ms: median", "99 %", "MiB")
		case mxMail:
			t.head = append(t.head, "messages/s")
		default:
			t.head = append(t.head, "connections/s")
		}
		for _, p := range m.peers {
			if !slices.Contains(m.kindsFor(p), kind) {
				continue
			}
			s := summariseMX(samples, p.name, kind)
			figures.Summary = append(figures.Summary, s)
			ratio := func(of string, s spread) string {
				if p.name == of || m.running[of] == nil {
					return ""
				}
				return formatSpread(s, "%.2f")
			}
			row := []string{p.label, formatSpread(s.CPU, "%.2f"), ratio(peerSluice, s.SluiceCPU), ratio(peerSetup, s.SetupCPU), fmt.Sprintf("%.1f", s.Questions.Median)}
			if kind == mxDay {
				t.add(append(row, fmt.Sprintf("%.1f", s.AddedP50), fmt.Sprintf("%.1f", s.AddedP99), fmt.Sprintf("%.0f", s.Memory.Median))...)
			} else {
				t.add(append(row, fmt.Sprintf("%.0f", s.Rate.Median))...)
			}
			if p.name == peerModel && s.Accepted > 0 {
				r.note("%s, %s: %d requests to the model for %d accepted messages", p.label, kindLabels[kind], s.Requests, s.Accepted)
			}
			for _, fate := range sortedKeys(s.Listed) {
				r.note("%s, %s: %d of %d listed clients: %s", p.label, kindLabels[kind], s.Listed[fate], s.Listed.total(), fate)
			}
			if reply := s.Refused.commonest(); reply != "" {
				r.note("%s, %s: %d messages were refused, %d of them with %q", p.label, kindLabels[kind], s.Refused.total(), s.Refused[reply], reply)
			}
		}
		r.table(caption, t)
	}
	r.Figures = figures
	r.note("the median of the rounds, with the lowest and the highest; ratios are taken within a round")
	r.noteRounds(m.rounds)
}

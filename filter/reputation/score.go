package reputation

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sender"
)

const (
	// worst and best limit the score of a client and its sender together. That is well below the 6
	// points at which mail is tagged.
	worst = 2.5
	best  = -1.0
	// doubt is the number of messages that must be counted for half of the full score: 10.
	doubt = 10
	// neighbours is the share of a score that a new sender inherits: an unknown address starts
	// with half the score of its network, and an unknown network with half that of its provider.
	neighbours = 0.5
	// mostExcuses is the largest number of clean messages that lessen each bad one of a sender who
	// was reported: 2. However much he has sent, ten reports then give him 0.6 points or more.
	mostExcuses = 2
)

// score returns the score for some counts. Neutral messages bring it nearer to 0. before is the score
// of a sender without counts, which matters less the more messages were counted.
func score(good, bad, neutral float32, before float64) float64 {
	n := float64(good) + float64(bad) + float64(neutral)
	return (worst*float64(bad) + best*float64(good) + doubt*before) / (n + doubt)
}

// rounded rounds a score to tenths, as the counts justify no more digits.
func rounded(score float64) float64 { return math.Round(score*10) / 10 }

// A past is the combined reputation of some subjects.
type past struct {
	Standing
	collects bool // it mostly names unknown recipients
}

// pastOf returns the score of subjects, given from the largest on, and the counts of the last one.
func (m Module) pastOf(subjects []string) (p past) {
	m.Memory = m.prefetch(subjects)
	for _, subject := range subjects {
		good, bad, unknown := m.Memory.Reputation([]byte(subject))
		before := neighbours * p.Score
		p.Standing = Standing{good, bad, unknown, score(good, bad, 0, before)}
		if p.Score <= 0 && unknown < leastUnknown {
			continue // the usual case needs no second look-up
		}
		neutral, _, further := m.Memory.Reputation(restOf(subject))
		p.Score = min(p.Score, max(score(good, bad, neutral, before), 0))
		if !isProvider(subject) && unknown >= leastUnknown && unknown >= mostly*(good+bad+further+unknown) {
			p.collects = true
		}
	}
	p.Score = rounded(p.Score)
	return p
}

// scoreOfSender returns the worst score of a sender's subjects, or 0 for none. With the best score a
// bad domain could hide behind a service that signs for everybody.
func (m Module) scoreOfSender(subjects []string) float64 {
	if len(subjects) == 0 {
		return 0
	}
	m.Memory = m.prefetch(subjects)
	var scores []float64
	for _, s := range subjects {
		scores = append(scores, m.pastOf([]string{s}).Score)
	}
	return slices.Max(scores)
}

// scoreOfReported returns the score of a sender whose mail was reported. His good mail no longer
// counts for him: it may have been spam that nobody has reported.
func (m Module) scoreOfReported(name string, reports float32) float64 {
	good, bad, _ := m.Memory.Reputation([]byte(name))
	neutral, _, _ := m.Memory.Reputation(restOf(name))
	bad += reports
	return rounded(score(0, bad, min(good+neutral, mostExcuses*bad), 0))
}

// countReports returns how often operators, and users of the recipients' tenant, have reported a sender. Of several
// tenants the most lenient counts.
func (m Module) countReports(e *filter.Envelope, name string) (least float32) {
	for i := range e.Recipients {
		tenant := e.Recipients[i].Tenant()
		if name == "" || i > 0 && tenant == e.Recipients[i-1].Tenant() {
			continue
		}
		_, n, _ := m.Memory.Reputation(sender.ReportsOf(tenant, name))
		n += m.countRecorded(tenant, name)
		if i == 0 || n < least {
			least = n
		}
	}
	return least + m.countRecorded("", name)
}

func (m Module) countRecorded(tenant, name string) float32 {
	if reports, has := m.Memory.(sender.Reports); has {
		return reports.CountReports(tenant, name)
	}
	return 0
}

// addReports returns the worse of a score and that of a sender whose reports count as bad messages.
func (m Module) addReports(before float64, name string, reports float32) float64 {
	if reports == 0 {
		return before
	}
	good, bad, _ := m.Memory.Reputation([]byte(name))
	neutral, _, _ := m.Memory.Reputation(restOf(name))
	return max(before, rounded(score(good, bad+reports, neutral, 0)))
}

const (
	// leastUnknown is the least number of unknown recipients of a client that collects addresses:
	// 20, as many as one session can name.
	leastUnknown = 20
	// mostly is the least share of unknown recipients of such a client: four fifths. Old mailing
	// lists have fewer.
	mostly = 0.8
)

// A Standing is the reputation of a sender.
type Standing struct {
	Good, Bad, Unknown float32 // good messages, bad messages, and unknown recipients
	Score              float64 // of the sender's next message
}

// Standing returns the reputation of an IP address, a domain, or an address at a shared provider.
func (m Module) Standing(of string) Standing {
	subjects := m.subjectsOf(of)
	s := m.pastOf(subjects).Standing
	for _, name := range subjects {
		reports := m.countRecorded("", name)
		s.Bad, s.Score = s.Bad+reports, m.addReports(s.Score, name, reports)
	}
	return s
}

// Forget removes the counts of a sender, or of an IP address and its network.
func (m Module) Forget(whom string) {
	for _, subject := range m.subjectsOf(whom) {
		if !isProvider(subject) { // it has other customers
			m.Memory.Forget([]byte(subject))
			m.Memory.Forget(restOf(subject))
		}
	}
}

func (m Module) subjectsOf(name string) []string {
	if client, err := netip.ParseAddr(name); err == nil {
		return m.clientSubjects(client.Unmap().WithZone(""))
	}
	if strings.Contains(name, "@") {
		return []string{sender.NameOf(name, m.Sites)}
	}
	return []string{cmp.Or(sender.NameOf(name, m.Sites), filter.RegisteredDomain(name))}
}

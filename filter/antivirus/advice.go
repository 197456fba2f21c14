package antivirus

import (
	"strings"

	"sluice/filter"
	"sluice/policy"
)

// advice is the judgement of an adviser: an engine that judges the message as a whole.
type advice struct {
	word     string // for the log: "reject", "no action"
	detail   string // for the log; may be empty
	findings []policy.Finding
	about    map[int]policy.Finding // about one recipient each, by the recipient's index in the envelope
	fields   []headerField          // to be added to the message
	changes  []string               // other changes that the adviser asks for, such as "body"; they are not made
	symbols  []symbol
	words    []string // its replies and reasons
}

type headerField struct{ name, value string }

// advisers maps each type of engine that gives advice to its rules, whose names begin with it.
var advisers = map[Type]filter.Rules{TypeRspamd: RspamdRules, TypeSpamd: SpamdRules, TypeMilter: MilterRules}

// isAdviser reports whether the engine gives advice. Conviction and Quorum do not count
// advisers.
func (e *engine) isAdviser() bool { return advisers[e.kind] != nil }

// publishAdvice publishes an adviser's findings and header fields, or the reason why it gave none.
func (s *scanner) publishAdvice(b *ballot) {
	v, kind, name := b.vote(), b.engine.kind, " ("+b.engine.name+")"
	if v.advice == nil {
		rule := ".failed"
		if v.Result == Unscannable {
			rule = ".size"
		}
		f := advisers[kind].Finding(string(kind)+rule, string(v.Reason)+name)
		b.unseen(&f)
		s.channel.Publish(f)
		return
	}
	if malware := v.advice.findMalware(b.engine.malwareSymbols); malware != "" { // first, so that a refusal names it
		f := Rules.Finding(RuleInfected, malware+name)
		f.Found = malware
		s.channel.Publish(f)
	}
	for _, f := range v.advice.findings {
		f.Detail = strings.TrimSpace(f.Detail + name)
		f.Overlaps = f.Rule == string(kind)+".score" && !b.engine.addScore
		s.channel.Publish(f)
	}
	for to, f := range v.advice.about {
		f.Detail = strings.TrimSpace(f.Detail + name)
		s.channel.PublishAbout(to, f)
	}
	changes := v.advice.changes
	for _, f := range v.advice.fields {
		if !s.channel.AddField(f.name, f.value) {
			changes = append(changes, sanitise([]byte(f.name)))
		}
	}
	if len(changes) > 0 {
		s.channel.Publish(advisers[kind].Finding(string(kind)+".change", listed(changes)+name))
	}
}

// maxListed is the greatest length of a list in a finding, in octets: 1,000, some forty symbols of
// rspamd.
const maxListed = 1000

// listed joins words with blanks, without repetitions. Beyond maxListed it ends with "...".
func listed(words []string) string {
	var out strings.Builder
	seen := map[string]bool{}
	for _, w := range words {
		switch {
		case seen[w]:
			continue
		case out.Len()+len(w) >= maxListed:
			return out.String() + " ..."
		case out.Len() > 0:
			out.WriteByte(' ')
		}
		seen[w] = true
		out.WriteString(w)
	}
	return out.String()
}

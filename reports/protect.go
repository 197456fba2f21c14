package reports

import (
	"sluice/internal/filter/reported"
	"sluice/internal/filter/sender"
)

// findAddress returns the address whose further mail a report of the message tags, or "".
func (s *scanner) findAddress(from sender.Sender) string {
	if from.Name == "" || s.isList {
		return ""
	}
	return from.Author
}

// describe returns what decides whether reports apply to the message.
func (s *scanner) describe(from sender.Sender) reported.Message {
	m := reported.Message{Matches: s.matches, Sender: from.Proven()}
	if from.Name != "" {
		m.Author = reported.Hide(from.Author)
	}
	return m
}

func (s *scanner) noteDemotion(p sender.Placing) {
	if p.Forfeited > 0 {
		f := Rules.Finding(ruleDemoted, "")
		f.Leeway = p.Forfeited
		s.channel.Publish(f)
	}
}

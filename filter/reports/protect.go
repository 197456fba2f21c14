package reports

import (
	"cmp"
	"slices"
	"strings"

	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/policy"
)

// describe returns what decides whether reports apply to the message.
func (s *scanner) describe(from sender.Sender) reported.Message {
	m := reported.Message{Matches: s.matches, Sender: from.Proven(), Author: reported.Hide(from.Writer()), Account: from.Account()}
	if from.For != "" && len(s.matches) > 0 {
		m.Sender = reported.ChooseSender(s.matches, from.Account(), &s.module.Desk.config.Seed)
	}
	m.MayBeImitated = s.isKnown
	s.module.Desk.records.AddLures(&m, s.sketch, s.module.Desk.catalogue)
	return m
}

// mostDisguises is how many customers of a learned service a person must report to get all its mail tagged: 3.
const mostDisguises = 3

// tagDisguised tags the message for those who have reported its author under another name than its Writer. Otherwise he
// could escape their reports through a forwarder, or by new customers of a service that he only pretends to be.
func (s *scanner) tagDisguised(from sender.Sender) {
	x := s.module.Desk.records
	if from.Writer() == "" || from.Role != sender.PassedOn && from.Role != sender.Learned {
		return
	}
	m := s.describe(from)
	for i, to := range s.envelope.Recipients {
		address, author := addressOf(to.To), from.Author
		if from.Role == sender.Learned {
			author = findDisguise(x.List(reported.Scope{Mailbox: x.Names.Mailbox(address)}, nil, 2*reported.User.Limit()), from.Author)
		}
		if r, _ := x.FindTag(m, address); r != nil || author == "" {
			continue
		}
		if r, rule := x.FindTag(reported.Message{Author: reported.Hide(author)}, address); r != nil {
			s.channel.PublishAbout(i, Rules.Finding(rule, r.ID))
		}
	}
}

// findDisguise returns the last writer at a service whom a person has reported, if there are mostDisguises since she last
// called its mail not spam. own has her newest report first. Domains are compared, as the rest of a name may be hidden.
func findDisguise(own []*reported.Record, service string) string {
	domain := service[strings.LastIndexByte(service, '@'):]
	own = slices.DeleteFunc(own, func(r *reported.Record) bool { return !strings.HasSuffix(r.Author, domain) })
	var writers []string
	for _, r := range own {
		if r.Ham {
			break
		}
		if writer := reported.Hide(r.Author); !slices.Contains(writers, writer) {
			writers = append(writers, writer)
			if len(writers) == mostDisguises {
				return writers[0]
			}
		}
	}
	return ""
}

// noteDemotion explains why a sender is not known. The points that this costs have their leeway where they arise.
func (s *scanner) noteDemotion(p sender.Placing) {
	if p.IsDemoted() {
		s.channel.Publish(Rules.Finding(policy.RuleDemoted, ""))
	}
}

// nameOf returns the name for and against which a report of a sender's message counts, and whether that only
// authenticates it.
func nameOf(from sender.Sender) (name string, relayed bool) {
	account, other := from.Answerable()
	return cmp.Or(account, other), account == ""
}

package stream

import (
	"fmt"
	"slices"
	"strings"

	"sluice/mail/wire"
)

const (
	// refusalsRoom is the length of a reply that quotes several refusals: about 1,500 octets. Postfix puts
	// 2,048 into a bounce, with the code of each line.
	refusalsRoom = 1500
	// mostQuoted is the number of refusals in it: 8, so that each has room for a sentence.
	mostQuoted = min(8, wire.MaxReplyLines-1)
	// mostNamed is the number of domains that are named for one of them: 3.
	mostNamed = 3
)

// A quote is a refusal, and the domains that it came from.
type quote struct {
	reply   wire.Reply
	server  string // see outcome.server
	domains []string
}

// joinRefusals returns the reply to outgoing mail that is refused for good for all recipients. If the
// words differ, it has a line for each: the client writes the one reply into the bounce of them all.
func (outward) joinRefusals(tx *transaction) wire.Reply {
	var quotes []quote
	for i, o := range tx.message.outcomes {
		k := slices.IndexFunc(quotes, func(q quote) bool { return q.reply == o.reply && q.server == o.server })
		if k < 0 {
			k, quotes = len(quotes), append(quotes, quote{reply: o.reply, server: o.server})
		}
		if domain := tx.to[i].To.Domain(); !slices.Contains(quotes[k].domains, domain) {
			quotes[k].domains = append(quotes[k].domains, domain)
		}
	}
	r := quotes[0].reply
	if len(quotes) == 1 {
		return r
	}
	// One server's "no such user" must not be taken for the word of all.
	if slices.ContainsFunc(quotes, func(q quote) bool { return q.reply.Code != r.Code || q.reply.Enhanced != r.Enhanced }) {
		r.Code, r.Enhanced = 554, "5.0.0"
	}
	shown := min(len(quotes), mostQuoted)
	var lines []string
	for _, q := range quotes[:shown] {
		lines = append(lines, q.formatLine(min(refusalsRoom/shown, wire.MaxReplyLine-100))) // the rest is for codes and our id
	}
	if rest := len(quotes) - shown; rest > 0 {
		lines = append(lines, fmt.Sprintf("and %d more refusals", rest))
	}
	r.Text = strings.Join(lines, "\n")
	return r
}

// formatLine returns the quote in at most room octets.
func (q quote) formatLine(room int) string {
	who := strings.Join(q.domains[:min(len(q.domains), mostNamed)], ", ")
	if rest := len(q.domains) - mostNamed; rest > 0 {
		who += fmt.Sprintf(" and %d more", rest)
	}
	line := strings.Join(strings.Fields(fmt.Sprintf("%s: %d %s %s", who, q.reply.Code, q.reply.Enhanced, nameServer(q.server, q.reply).Text)), " ")
	if len(line) > room {
		line = line[:room-len("...")] + "..."
	}
	return line
}

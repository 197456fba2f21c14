package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/tracking"
)

// A topAddress is a sender or a recipient of much stopped mail.
type topAddress struct {
	Name, Path, Messages string
}

// A party is a mailbox, a domain if local is empty, or the null sender if both are.
type party struct{ local, domain string }

// maxParty is the longest address that is ranked: 254 octets (RFC 5321 section 4.5.3.1.3). It bounds the page's links.
const maxParty = 254

// readParty returns the party of an address in the history, if a search can name it. ann+shop belongs to ann.
func (p *hoursPage) readParty(address string) (party, bool) {
	at := strings.LastIndexByte(address, '@')
	if at <= 0 || len(address) > maxParty {
		return party{}, address == ""
	}
	if p.ByDomain {
		return party{domain: address[at+1:]}, true
	}
	base, _, _ := strings.Cut(address[:at], "+")
	return party{cmp.Or(base, address[:at]), address[at+1:]}, true
}

func (p party) String() string {
	if p.local == "" {
		return cmp.Or(p.domain, "<>")
	}
	return tracking.QuoteAddress(p.local + "@" + p.domain)
}

// listAddresses returns the addresses of stopped mail that Mail shows, and those that its field from or rcpt searches.
func (a arrival) listAddresses(field string) (shown, searched []string) {
	if field == "from" {
		return a.senders[:min(1, len(a.senders))], a.senders
	}
	return a.recipients, a.recipients
}

// countParties returns how many stopped messages a field of Mail finds for each party that Mail shows.
func (p *hoursPage) countParties(mail []arrival, field string) map[party]int64 {
	messages := map[party]int64{}
	for _, a := range mail {
		shown, _ := a.listAddresses(field)
		for _, address := range shown {
			if who, ok := p.readParty(address); ok {
				messages[who] = 0
			}
		}
	}
	counted := map[string]map[party]bool{} // by held message; "" is the present one if it is not held
	for _, a := range mail {
		_, searched := a.listAddresses(field)
		if len(searched) > 0 && (a.hold == "" || counted[a.hold] == nil) {
			counted[a.hold] = map[party]bool{}
		}
		for _, address := range searched {
			// A search finds subdomains too.
			for who, ok := p.readParty(address); ok; _, who.domain, ok = strings.Cut(who.domain, ".") {
				if _, isShown := messages[who]; isShown && !counted[a.hold][who] {
					counted[a.hold][who] = true
					messages[who]++
				}
			}
		}
	}
	return messages
}

// rankAddresses returns the parties with the most stopped mail. field is from or rcpt.
func (p *hoursPage) rankAddresses(mail []arrival, field string) (top []topAddress) {
	messages := p.countParties(mail, field)
	ranked := slices.SortedFunc(maps.Keys(messages), func(a, b party) int {
		return cmp.Or(cmp.Compare(messages[b], messages[a]), cmp.Compare(a.domain, b.domain), cmp.Compare(a.local, b.local))
	})
	for _, who := range ranked[:min(len(ranked), maxStoppers)] {
		path := p.Path("/mail", "since", formatInstant(p.begin), "shown", stoppedEndings, field, who.String())
		top = append(top, topAddress{web.Plain(who.String()), path, formatNumber(messages[who])})
	}
	return top
}

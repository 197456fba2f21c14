package reports

import (
	"slices"
	"testing"
)

// Each issue of a stranger's newsletter goes first to an old address, which is a spamtrap now, and then to a reader.
func TestNewsletterThatReachesATrap(t *testing.T) {
	o := newOffice(t)
	for issue := range 4 {
		letter := mailing{from: "news@garden.test", body: o.newText(), points: 7} // tagged mail makes nobody known
		o.learn(&evidence{network: "n1", domain: "garden.test", sketch: o.send(letter).sketch})
		o.Renew()
		if rules := o.send(letter).rules; slices.Contains(rules, "fuzzy.similar") {
			t.Errorf("issue %d has %v", issue, rules)
		}
		letter.from = "tips@spammer.test"
		if rules := o.send(letter).rules; !slices.Contains(rules, "fuzzy.similar") {
			t.Errorf("another sender's copy of issue %d has only %v", issue, rules)
		}
	}
}

package daemon

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/internal/language"
	"sluice/test/smtptest"
)

// findHeading returns the head of the verdict that a message's page has for a recipient.
func findHeading(page, to string) (head string) {
	verdicts := strings.Split(page, `<div class="verdict `)[1:]
	for _, verdict := range verdicts {
		verdict, _, _ = strings.Cut(verdict, "</div>")
		if len(verdicts) == 1 || strings.Contains(verdict, to) {
			head = regexp.MustCompile(`<b>([^<]+)`).FindStringSubmatch(verdict)[1]
		}
	}
	return language.Staff.Text(head)
}

func TestStaffRecipientAndServerAgree(t *testing.T) {
	for seed, isShadow := range []bool{false, true} {
		s, random := startFateSite(t, isShadow), rand.New(rand.NewPCG(uint64(seed), 1))
		all := strings.Fields(strings.ReplaceAll("ann tag hold hold2 strict allow block full busy ", " ", "@school.test ") + evaAtFirm)
		admins := map[bool]consoleUser{false: signIn(t, s.Proxy, "admin", "school"), true: signIn(t, s.Proxy, "admin", "firm")}
		users := map[string]consoleUser{}
		for _, to := range all {
			users[to] = signIn(t, s.Proxy, "user", to)
		}
		for range 25 {
			random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
			recipients, before := all[:1+random.IntN(5)], len(s.remote.Messages())
			path := "/mail/" + s.send(recipients...)
			for _, to := range recipients {
				own, staff := users[to].see("GET "+path, "!differs by recipient"), admins[to == evaAtFirm].see("GET "+path)
				told := findHeading(staff, to)
				has := slices.ContainsFunc(s.remote.Messages()[before:], func(m smtptest.Message) bool { return slices.Contains(m.To, to) })
				if told != findHeading(own, to) || has != strings.HasPrefix(told, "Delivered") {
					t.Errorf("seed %d, %s of %v: staff read %q, the user %q; the server has it: %t", seed, to, recipients, told, findHeading(own, to), has)
				}
				own += string(users[to].want(200, "GET "+path))
				for _, other := range recipients {
					name, _, _ := strings.Cut(other, "@")
					isTold := strings.Contains(own, other) || strings.Contains(own, "list."+name)
					if other != to && isTold || (other == evaAtFirm) != (to == evaAtFirm) && strings.Contains(staff, other) {
						t.Errorf("seed %d, %v: a page for %s tells of %s", seed, recipients, to, other)
					}
				}
			}
		}
	}
}

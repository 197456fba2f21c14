package stream_test

import (
	"testing"

	samples "sluice/internal/testkit/released"
	"sluice/policy"
)

// A message was released before an upgrade, and its sender tries again after it.
func TestReleasedKeyLetsItsMessagePass(t *testing.T) {
	people := &deciders{}
	s := startHolding(t, startServer(t, nil), people, func(c *config) {
		c.more = func(all *policy.Settings) {
			hold(all, people)
			all.UserRules = []policy.UserRule{{Name: "offer", When: "true", Action: new(policy.Quarantine)}}
		}
	})
	attempt := func() string {
		c := s.dial()
		defer c.Quit()
		c.Do("MAIL FROM:<api@partner.test>")
		c.Do("RCPT TO:<ann@y.test>")
		return c.Data(samples.Ninth.Read(t, "held.eml"))
	}
	wantReply(t, attempt(), "451 4.7.1 [user.offer]")
	var answers struct {
		Quarantine struct{ Held []struct{ ID, From string } } `json:"/quarantine"`
	}
	samples.Ninth.ReadJSON(t, "answers.json", &answers)
	for _, h := range answers.Quarantine.Held {
		if h.From == "api@partner.test" {
			people.release("ann", h.ID)
		}
	}
	wantReply(t, attempt(), "250")
}

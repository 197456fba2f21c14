package stream_test

import (
	"fmt"
	"testing"

	"sluice/policy"
	"sluice/stream"
	samples "sluice/test/released"
)

// A message was released before an upgrade, and its sender tries again after it.
func TestReleasedKeyLetsItsMessagePass(t *testing.T) {
	wantPassByReleasedKey(t, samples.Ninth, "api@partner.test", "held.eml", false)
}

// The key is that of the repaired message, so another repair would hold the message again.
func TestReleasedKeyLetsARepairedMessagePass(t *testing.T) {
	for name, byBDAT := range map[string]bool{"crcrlf": false, "mbox": false, "cr": true, "lf": true} {
		t.Run(name, func(t *testing.T) {
			wantPassByReleasedKey(t, samples.Twelfth, name+"@partner.test", "held-"+name+".eml", byBDAT)
		})
	}
}

// wantPassByReleasedKey checks that a sample is held until it is released by the key that r gave to the mail of that sender.
func wantPassByReleasedKey(t *testing.T, r samples.Release, from, sample string, byBDAT bool) {
	people := &deciders{}
	s := startHolding(t, startServer(t, nil), people, func(c *config) {
		c.BareNewline = stream.NormaliseBareNewline
		c.more = func(all *policy.Settings) {
			hold(all, people)
			all.UserRules = []policy.UserRule{{Name: "offer", When: "true", Action: new(policy.Quarantine)}}
		}
	})
	message := r.Read(t, sample)
	attempt := func() string {
		c := s.dial()
		defer c.Quit()
		c.Do("MAIL FROM:<" + from + ">")
		c.Do("RCPT TO:<ann@y.test>")
		if !byBDAT {
			return c.Data(message)
		}
		c.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(message), message))
		return c.Reply()
	}
	wantReply(t, attempt(), "451 4.7.1 [user.offer]")
	var answers struct {
		Quarantine struct{ Held []struct{ ID, From string } } `json:"/quarantine"`
	}
	r.ReadJSON(t, "answers.json", &answers)
	for _, h := range answers.Quarantine.Held {
		if h.From == from {
			people.release("ann", h.ID)
		}
	}
	wantReply(t, attempt(), "250")
}

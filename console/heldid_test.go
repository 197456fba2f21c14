package console

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/sessionid"
	"sluice/policy"
	"sluice/quarantine/vault"
)

// numberAt returns the id of a transaction whose session began some time before noon.
func numberAt(ago time.Duration, serial int) string {
	session, id := 1<<60|uint64(noon.Add(-ago).Unix()/60)%(1<<18), fmt.Sprint(".", serial)
	for range 13 {
		id, session = string(sessionid.Digits[session%32])+id, session/32
	}
	return id
}

func TestIDGivesNoRights(t *testing.T) {
	const tom = "tom@school.test"
	w, check := newStocked(t), describedBy(t)
	stored, atSender, clinics := numberAt(time.Hour, 1), numberAt(time.Hour, 2), numberAt(time.Hour, 3)
	w.ring.Add(outcome(time.Hour, stored, "quarantined", "info@partner.test", ann))
	long := w.put(vault.Held, ann, "Ann's", func(c *vault.Card) { c.Tracking = stored })
	w.ring.Add(outcome(time.Hour, clinics, "quarantined", "info@partner.test", "dr@clinic.test"))
	clinicsLong := w.put(vault.Held, "dr@clinic.test", "The doctor's", func(c *vault.Card) { c.Tracking = clinics })
	both := hold(outcome(time.Hour, atSender, "held", "info@partner.test", ann, tom), "Partner", "Offer", "learned.score", 11)
	w.ring.Add(both)
	copied := w.put(vault.Copy, ann, "A copy")

	for who, c := range map[string]struct {
		v                      *visitor
		stored, held, atClinic string
	}{
		"the user":         {w.as("user", ann), "ann", "ann", ""},
		"another user":     {w.as("user", tom), "", "tom", ""},
		"the admin":        {w.as("user", visitors['a']), "ann", "ann tom", ""},
		"another admin":    {w.as("user", visitors['c']), "", "", "dr"},
		"a tenant's token": {&visitor{w: w.world, token: "t0ken"}, "ann", "ann tom", ""},
		"the operator":     {&visitor{w: w.world, token: "r00t"}, "ann", "ann tom", "dr"},
	} {
		for id, want := range map[string]string{
			long: c.stored, stored: c.stored, strings.ToLower(stored): c.stored, atSender: c.held, both.Hold: c.held,
			clinics: c.atClinic, clinicsLong: c.atClinic, copied: "", stored + "&rcpt=" + tom: "", long + "&rcpt=" + tom: "",
		} {
			r := c.v.send("GET", "/quarantine?id="+id, "")
			check(question{method: "GET", path: "/quarantine"}, "200", r.Body.String())
			page := decode[struct {
				Held       []struct{ Rcpt string }
				Incomplete bool
			}](t, r)
			var got []string
			for _, h := range page.Held {
				name, _, _ := strings.Cut(h.Rcpt, "@")
				got = append(got, name)
			}
			slices.Sort(got)
			if strings.Join(got, " ") != want || page.Incomplete {
				t.Errorf("%s finds %v by %s, want %q; incomplete: %t", who, got, id, want, page.Incomplete)
			}
		}
	}
}

func TestAPISaysWhoGotATag(t *testing.T) {
	const tom, id = "tom@school.test", "4F4HGT0NQ0Y6C.1"
	w, check := newWorld(t), describedBy(t)
	o := outcome(time.Minute, id, "delivered", "deals@bikes.test", ann, tom)
	o.Tagged, o.Rule, o.To[1].Weight.Action = true, "learned.score", policy.Tag
	w.ring.Add(o)
	type message struct {
		Verdict string
		Tagged  bool
		To      []struct{ Tagged bool }
	}
	for who, want := range map[string]string{
		visitors['a']: "{delivered true [{false} {true}]}", tom: "{delivered true [{true}]}", ann: "{delivered false [{false}]}",
	} {
		v := w.as("user", who)
		list, one := v.send("GET", "/mail", ""), v.send("GET", "/mail/"+id, "")
		check(question{method: "GET", path: "/mail"}, "200", list.Body.String())
		check(question{method: "GET", path: "/mail/{id}"}, "200", one.Body.String())
		for _, got := range []message{decode[struct{ Mail []message }](t, list).Mail[0], decode[message](t, one)} {
			if fmt.Sprint(got) != want {
				t.Errorf("%s sees %v, want %s", who, got, want)
			}
		}
	}
}

package daemon

import (
	"encoding/json"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// retry sends the last message again, and waits for the record of that attempt.
func (s *fateSite) retry(to ...string) {
	count := func() int { return strings.Count(s.ops.see("GET /api/v1/mail"), `"id"`) }
	before := count()
	s.sent--
	s.send(to...)
	smtptest.Await(s.t, smtptest.Patience, "the retry", func() bool { return count() > before })
}

func TestPartsMisleadNobody(t *testing.T) {
	const hold, block, bob = "hold@school.test", "block@school.test", "bob@firm.test"
	for name, check := range map[string]func(s *fateSite){
		"a bounce asks for no network": func(s *fateSite) {
			s.ops.see("GET /api/v1/mail/"+s.send("full@school.test", "x@elsewhere.test", hold), `"entry":"s1@far.test"`)
		},
		"another tenant's retry": func(s *fateSite) {
			id := s.send(annAtSchool, bob)
			s.ops.see("GET /mail/"+id, "still on its way", "!would not help")
			s.retry(bob)
			s.ops.see("GET /mail", "!Deferred for", "!2 people", annAtSchool, bob)
			s.ops.see("GET /mail/"+id, "has tried again", "!will try again")
			signIn(s.t, s.Proxy, "admin", "school").see("GET /mail/"+id, "!firm.test")
		},
		"a colleague's block": func(s *fateSite) {
			s.ops.see("POST /mail/"+s.send(block, annAtSchool)+" list=allow&reach=tenant", "!is on the allow list", "is blocked for "+block)
		},
		"the answer after a release": func(s *fateSite) {
			id := s.send(annAtSchool, hold)
			s.ops.see("POST /mail do=release&id=" + id)
			smtptest.Await(s.t, smtptest.Patience, "the release", func() bool { return strings.Contains(s.ops.see("GET /mail/"+id), "This message was delivered") })
			s.ops.see("GET /api/v1/mail/"+id, "has arrived", "!is held")
		},
		"all were told to come again": func(s *fateSite) {
			s.file = strings.Replace(s.file, "'true'", `'header("subject") != ""'`, 1) // which is not known at RCPT
			s.restart()
			s.ops = signIn(s.t, s.Proxy, "operator", "")
			page := "GET /mail/" + s.send("strict@school.test", "allow@school.test")
			s.ops.see(page, "smtp.split", "For strict@", "!For allow@", "!was told", "!send it again", "!would not help")
			answer := strings.Replace(page, "/", "/api/v1/", 1)
			s.ops.see(answer, "!send the message again")
			s.retry("allow@school.test")
			s.ops.see(answer, "has arrived", "still on its way")
		},
		"the export": func(s *fateSite) {
			s.send(annAtSchool, hold, block)
			s.ops.see("GET /mail?format=csv", "Quarantined for "+hold, "Rejected for "+block)
		},
		"a tag for one": func(s *fateSite) {
			var alone, both struct{ Reason string }
			json.Unmarshal(s.ops.want(200, "GET /mail/"+s.send("tag@school.test")), &alone)
			json.Unmarshal(s.ops.want(200, "GET /mail/"+s.send(annAtSchool, "tag@school.test")), &both)
			if alone != both {
				s.t.Errorf("%q, want %q", both, alone)
			}
		},
	} {
		t.Run(name, func(t *testing.T) { check(startFateSite(t, false)) })
	}
}

func TestPartsHaveTheStarOfShadowMode(t *testing.T) {
	s := startFateSite(t, true)
	s.send(annAtSchool, "strict@school.test")
	s.ops.see("GET /mail", "Rejected* for strict@")
}

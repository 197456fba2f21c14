package antivirus

import (
	"strings"
	"testing"

	protocol "github.com/d--j/go-milter"
)

func TestAdvisersThatNameAVirus(t *testing.T) {
	for reply, want := range map[string]bool{
		`"symbols":{"CLAM_VIRUS":{"score":0}}`:                         true,
		`"messages":{"smtp_message":"clamav: virus found: \"Eicar\""}`: true,
		`"symbols":{"CLAM_VIRUS_FAIL":{"score":0}}`:                    false,
		`"messages":{"smtp_message":"Gtube pattern"}`:                  false,
	} {
		m := rspamdAt(t, false, serve(t, replies("200 OK", `{"action":"reject","score":0,"required_score":15,`+reply+`}`)))
		if got := said(send(t, m, testMail{raw: small})); strings.Contains(got, "rspamd.reject virus") != want {
			t.Errorf("%s: %s", reply, got)
		}
	}
	for _, c := range []struct {
		reply, status, reason string
		want                  bool
	}{
		{reason: "quarantined by clamav-milter", want: true},
		{reason: "policy", status: "Infected (Eicar)", want: true},
		{reply: "550 5.7.1 Virus found: Eicar", want: true},
		{reason: "policy", status: "Clean"},
		{reply: "550 5.7.1 Our antivirus does not like your DKIM"},
	} {
		talk := &milterTalk{advice: new(advice)}
		talk.change(&protocol.ModifyAction{Type: protocol.ActionAddHeader, HeaderName: "X-Virus-Status", HeaderValue: c.status})
		if c.reply != "" {
			talk.judged(&protocol.Action{Type: protocol.ActionRejectWithCode, SMTPCode: 550, SMTPReply: c.reply}, "the end")
		} else {
			talk.change(&protocol.ModifyAction{Type: protocol.ActionQuarantine, Reason: c.reason})
		}
		f := talk.advice.findings[0]
		if talk.advice.markVirus(&f); strings.HasPrefix(f.Detail, "virus") != c.want {
			t.Errorf("%+v: %+v", c, f)
		}
	}
}

package antivirus

import (
	"math/rand/v2"
	"strings"
	"testing"

	protocol "github.com/d--j/go-milter"

	"sluice/policy"
)

// malwareIn returns the name in the finding that no allow list overrides, which must be the first.
func malwareIn(findings []policy.Finding) string {
	if len(findings) == 0 || findings[0].Rule != RuleInfected || findings[0].Class != policy.Plain || findings[0].Force != policy.Reject {
		return ""
	}
	return findings[0].Found
}

func TestRspamdNamesMalware(t *testing.T) {
	for reply, want := range map[string]string{
		`"symbols":{"CLAM_VIRUS":{"score":0}}`:                                        "CLAM_VIRUS",
		`"symbols":{"VIRUS_FOUND":{"score":2000}}`:                                    "VIRUS_FOUND",
		`"symbols":{"JUST_EICAR":{"options":["Eicar-Test-Signature"]}}`:               "Eicar-Test-Signature",
		`"symbols":{"OUR_VIRUS":{"options":["Troj/X|PUA.doc"]}}`:                      "Troj/X",
		`"symbols":{"OURS":{"options":["Win.Trojan.Spambot-12-0"]}}`:                  "Win.Trojan.Spambot-12-0",
		`"symbols":{"BAD_NAME":{"options":["Ann.Lee.Report-2026"]}}`:                  "",
		`"symbols":{"CLAM_VIRUS_FAIL":{},"CLAM_VIRUS":{"options":["PUA.X","Worm"]}}`:  "Worm",
		`"messages":{"smtp_message":"clamav: virus found: \"PUA.X; Eicar\""}`:         "Eicar",
		`"messages":{"smtp_message":"x: threat found with icap scanner: \"Troj/X\""}`: "Troj/X",
		`"messages":{"smtp_message":"Virus found"},"symbols":{"R_SPF_FAIL":{}}`:       "unnamed",

		`"symbols":{"CLAM_VIRUS_FAIL":{"options":["failed to scan"]},"CLAM_VIRUS_MACRO":{}}`:  "",
		`"symbols":{"CLAM_VIRUS":{"options":["Heuristics.Phishing.Email.SpoofedDomain"]}}`:    "",
		`"symbols":{"OURS":{"options":["Sanesecurity.Junk.1.UNOFFICIAL"]}}`:                   "",
		`"symbols":{"CLAM_SPAM":{"options":["Our.Words.UNOFFICIAL"]}}`:                        "",
		`"symbols":{"DBL_MALWARE":{"options":["x.test:url"]},"RBL_VIRUSFREE_BOTNET":{}}`:      "",
		`"messages":{"smtp_message":"Virus found"},"symbols":{"CLAM_VIRUS_ENCRYPTED":{}}`:     "",
		`"messages":{"smtp_message":"clamav: virus found: \"File is encrypted\""}`:            "",
		`"messages":{"smtp_message":"Gtube pattern"},"symbols":{"BAYES_SPAM":{"score":16.0}}`: "",
	} {
		for _, action := range []string{`"reject","score":0`, `"reject","score":2000`, `"no action","score":0`, `"add header","score":7`, `"ours","score":9`} {
			t.Run("", func(t *testing.T) { // ends the server, since each leak check reads the stacks of all that run
				m := rspamdAt(t, false, serve(t, replies("200 OK", `{"action":`+action+`,"required_score":15,`+reply+`}`)))
				if got := send(t, m, testMail{raw: small}); malwareIn(got) != want {
					t.Errorf("%s, %s: %s, want %q", action, reply, said(got), want)
				}
			})
		}
	}
}

func TestNoAllowListPassesWhatRspamdHasStoppedUnscanned(t *testing.T) {
	for reply, want := range map[string]policy.Class{
		`"soft reject","score":0,"symbols":{"CLAM_VIRUS_FAIL":{}}`:                        policy.Plain,
		`"soft reject","score":0,"messages":{"smtp_message":"Ratelimit \"to\" exceeded"}`: policy.Plain,
		`"soft reject","score":5,"symbols":{"GREYLIST":{},"R_SPF_FAIL":{}}`:               policy.Sender,
		`"reject","score":15,"symbols":{"GTUBE":{}}`:                                      policy.Plain,
		`"reject","score":15,"symbols":{"SPAM":{"score":15}}`:                             policy.Sender,
	} {
		m := rspamdAt(t, false, serve(t, replies("200 OK", `{"required_score":15,"action":`+reply+`}`)))
		if got := send(t, m, testMail{raw: small}); len(got) != 2 || got[1].Class != want {
			t.Errorf("%s: %+v", reply, got)
		}
	}
}

func TestSpamdNamesMalware(t *testing.T) {
	for _, c := range []struct{ tests, chosen, want string }{
		{"BAYES_00,CLAMAV", "", "CLAMAV"},
		{"AV_CLAMAV", "", "AV_CLAMAV"},
		{"CORONA_VIRUS,MALWARE_PASSWORD,URIBL_DBL_MALWARE,OURS", "", ""},
		{"OURS", "OURS", "OURS"},
		{"CLAMAV", "OURS", ""},
	} {
		address := serve(t, asSpamd("SPAMD/1.1 0 EX_OK\r\nSpam: False ; 0.1 / 5.0\r\n\r\n"+c.tests))
		m := newModule(t, Settings{Engines: []EngineSettings{{Name: "s", Type: TypeSpamd, Addresses: []string{address}, MalwareSymbols: strings.Fields(c.chosen)}}})
		if got := send(t, m, testMail{raw: small}); malwareIn(got) != c.want {
			t.Errorf("%+v: %s", c, said(got))
		}
	}
}

func findMilterMalware(reply, reason string, fields ...string) string {
	talk := &milterTalk{advice: new(advice)}
	if reply != "" {
		talk.judged(&protocol.Action{Type: protocol.ActionRejectWithCode, SMTPCode: 550, SMTPReply: "550 5.7.1 " + reply}, "the end")
	}
	if reason != "" {
		talk.change(&protocol.ModifyAction{Type: protocol.ActionQuarantine, Reason: reason})
	}
	for _, field := range fields {
		name, value, _ := strings.Cut(field, ":")
		talk.change(&protocol.ModifyAction{Type: protocol.ActionAddHeader, HeaderName: name, HeaderValue: value})
	}
	talk.score(1)
	return talk.advice.findMalware(nil)
}

var milterMalware = []struct{ reply, reason, field, want string }{
	{reason: "quarantined by clamav-milter", want: "unnamed"},
	{reply: "Virus found: Eicar", want: "Eicar"},
	{field: "X-Virus-Status: Infected (Eicar)", want: "Eicar"},
	{field: "X-Spam-Virus: Yes (Eicar)", want: "Eicar"},
	{field: "X-Virus: PUA.X,Eicar-Signature", want: "Eicar-Signature"},
	{field: "X-Amavis-Alert: INFECTED, message contains virus:\n\tEicar", want: "Eicar"},
	{field: "X-Spam-Status: No, score=1.0 tests=A,\n\tCLAMAV", want: "CLAMAV"},
	{field: "X-Spamd-Result: default: False [0.00 / 15.00];\n\tA(-0.10)[];\n\tCLAM_VIRUS(0.00)[Eicar]", want: "Eicar"},

	{reason: "quarantined by clamav-milter", field: "X-Virus-Status: Clean"},
	{reason: "quarantined by clamav-milter", field: "X-Virus-Status: Infected (Heuristics.Encrypted.Zip)"},
	{field: "X-Virus-Status: Not infected"},
	{field: "X-Virus: Unknown(failed to scan)"},
	{field: "X-Spamd-Result: default: False [0.00 / 15.00];\n\tCLAM_VIRUS_FAIL(0.00)[failed to scan]"},
	{reply: "Our antivirus does not like your DKIM"},
	{reply: "Spam, but no virus found"},
	{reply: "Your host 192.0.2.7 is infected"},
}

func TestMilterNamesMalware(t *testing.T) {
	for _, c := range milterMalware {
		if got := findMilterMalware(c.reply, c.reason, c.field); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestNoFieldHidesMalware(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 500 {
		fields, want := []string{}, false
		for range 4 {
			c := milterMalware[random.IntN(len(milterMalware))]
			fields, want = append(fields, c.field), want || c.field != "" && c.want != ""
		}
		if got := findMilterMalware("", "", fields...); (got != "") != want {
			t.Fatalf("%q: %q", fields, got)
		}
	}
}

func FuzzMalwareNames(f *testing.F) {
	for _, c := range milterMalware {
		f.Add(c.reply, c.reason, c.field)
	}
	f.Fuzz(func(t *testing.T, reply, reason, field string) {
		if got := findMilterMalware(reply, reason, field, "X-Virus-Status: Infected (X)"); got != sanitise([]byte(got)) {
			t.Errorf("the name is %q", got)
		}
	})
}

//go:build integration

package antivirus

import (
	"testing"

	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

const (
	markName = "Sluice.Test.Mark.UNOFFICIAL"
	guessed  = smtptest.VirusMark + "-pua\r\n"
)

// checkMalware sends each content to an adviser, which must name the malware beside it.
func checkMalware(t *testing.T, kind Type, address string, wants map[string]string) {
	t.Helper()
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "e", Type: kind, Addresses: []string{address}, Hostname: "mx.test"}}})
	for content, want := range wants {
		for _, flows := range []bool{false, true} {
			if got := judge(t, m, sender, letter+content, flows, "b@y.test"); malwareIn(got.findings) != want || got.votes[0].Result == "failed" {
				t.Errorf("%s, %q: %s %q, want %q", kind, content, got.said(), got.fields, want)
			}
		}
	}
}

func TestRealRspamdNamesMalware(t *testing.T) {
	clamd := smtptest.StartClamd(t, literal.EICAR(), "DetectPUA yes")
	const heavy = smtptest.SpamMark + "-heavy\r\n"
	for name, rule := range map[string]string{
		"no weight":     `symbol = "CLAM_VIRUS";`,
		"small weight":  `score = 7;`,
		"great weight":  `symbol = "CLAM_VIRUS"; score = 2000;`,
		"forced reject": `symbol = "CLAM_VIRUS"; action = "reject";`,
		"own names":     `symbol = "OURS"; patterns { MARKED = "Test.Mark"; }; action = "add header"; message = "No";`,
	} {
		t.Run(name, func(t *testing.T) {
			worker, milter := smtptest.StartRspamdWithClamd(t, clamd, rule)
			wants := map[string]string{badMap: markName, "hello\r\n": "", heavy: "", guessed: ""}
			for _, obstacle := range []string{"-encrypted", "-macro", "-limit"} {
				wants[smtptest.VirusMark+obstacle] = ""
			}
			checkMalware(t, TypeMilter, milter, wants)
			wants[heavy+badMap] = markName
			checkMalware(t, TypeRspamd, worker, wants)
		})
	}
}

func TestRealClamAVMilter(t *testing.T) {
	clamd := smtptest.StartClamd(t, literal.EICAR(), "DetectPUA yes")
	for _, c := range []struct{ settings, want, guess string }{
		{"OnInfected Accept\nAddHeader Replace", markName, ""},
		{"OnInfected Defer\nAddHeader Add", markName, ""},
		{"OnInfected Blackhole\nAddHeader Replace", markName, ""},
		{"OnInfected Reject\nAddHeader Replace", markName, ""},
		{"OnInfected Reject\nRejectMsg Virus found: %v", markName, ""},
		{"OnInfected Quarantine\nOnClean Quarantine\nAddHeader Replace", markName, ""},
		{"OnInfected Quarantine", "unnamed", "unnamed"},
	} {
		t.Run(c.settings, func(t *testing.T) {
			t.Parallel() // it takes seconds to stop
			checkMalware(t, TypeMilter, smtptest.StartClamAVMilter(t, clamd, c.settings), map[string]string{badMap: c.want, guessed: c.guess, "hello\r\n": ""})
		})
	}
}

func TestRealSpamAssassinNamesMalware(t *testing.T) {
	wants := map[string]string{badMap: "CLAMAV", smtptest.SpamMark + "-heavy\r\n": ""}
	checkMalware(t, TypeSpamd, smtptest.StartSpamd(t, smtptest.FreeAddr(t)), wants)
	checkMalware(t, TypeMilter, smtptest.StartSpamAssassin(t), wants)
}

// rspamd scans nothing once a rule has decided.
func TestRealRspamdForcesARejection(t *testing.T) {
	m := rspamdAt(t, false, smtptest.StartRspamd(t, ""))
	for content, want := range map[string]policy.Class{
		smtptest.SpamMark + "-early": policy.Plain, literal.GTUBE(): policy.Plain, smtptest.SpamMark + "-heavy": policy.Sender,
	} {
		got := judge(t, m, sender, letter+content+"\r\n", false, "b@y.test").findings
		if len(got) != 2 || got[1].Rule != "rspamd.reject" || got[1].Class != want {
			t.Errorf("%s: %+v", content, got)
		}
	}
}

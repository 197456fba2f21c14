//go:build integration

package detect

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/testmail"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// All messages are of one domain and one client, so the second shows whether rspamd answers from a cache.
func TestRspamdGetsTheZoneOfEachMessage(t *testing.T) {
	honest := testmail.Origin{Client: netip.MustParseAddr("198.18.1.7"), Helo: "mail.example.com", Host: "mail.example.com",
		From: "bo@example.com", Author: "example.com", SPF: "pass", Signers: []string{"example.com"}, Policy: "reject"}
	forged := testmail.Origin{Client: honest.Client, Helo: honest.Helo, From: honest.From, Author: honest.Author, SPF: "fail", Policy: "quarantine"}

	rules := judgeOrigins(t, lab.PeerRspamd, honest, forged)
	for i, wants := range [][]string{
		{"R_SPF_ALLOW", "R_DKIM_ALLOW", "DMARC_POLICY_ALLOW", "MAILLIST"},
		{"R_SPF_FAIL", "DMARC_POLICY_QUARANTINE", "HFILTER_HOSTNAME_UNKNOWN", "ONCE_RECEIVED"},
	} {
		for _, want := range wants {
			if !slices.Contains(rules[i], want) {
				t.Errorf("rspamd, message %d: %v, want %s", i+1, rules[i], want)
			}
		}
	}
}

// With its network tests, SpamAssassin takes scores that count on DNS lists, and stops a quarter as much of a replay's spam.
func TestSpamAssassinRunsOnlyLocalTests(t *testing.T) {
	unregistered := testmail.Origin{Client: netip.MustParseAddr("198.18.1.7"), Helo: "other.test"}
	rules := judgeOrigins(t, peerSpamAssassin, unregistered)[0]
	if !slices.Contains(rules, "RDNS_NONE") || slices.Contains(rules, "DKIM_ADSP_NXDOMAIN") {
		t.Errorf("%v, want RDNS_NONE, and no rule that asks whether the author's domain exists", rules)
	}
}

// judgeOrigins has a rival judge the same letter from each origin, and returns the rules that it found in each.
func judgeOrigins(t *testing.T, name string, origins ...testmail.Origin) (rules [][]string) {
	t.Setenv("PATH", os.Getenv("PATH")+":"+filepath.Dir(smtptest.NeedPeer(t, rivals[name].program)))
	env, err := lab.NewEnv("", "", false)
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	if name == lab.PeerRspamd {
		shortenSuffixList(t, env)
	}
	const letter = "From: Bo <bo@example.com>\r\nTo: ann@y.test\r\nSubject: A note\r\nMessage-ID: <note%d@example.com>\r\n" +
		"List-Id: <notes.example.com>\r\nList-Post: <mailto:notes@example.com>\r\nList-Unsubscribe: <mailto:leave@example.com>\r\n" +
		"Precedence: list\r\n\r\nSee you at noon.\r\n"
	var trials []*trial
	for i, o := range origins {
		content, err := o.Sign(fmt.Appendf(nil, letter, i))
		if err != nil {
			t.Fatal(err)
		}
		trials = append(trials, &trial{Verdicts: map[string]verdict{}, Rules: map[string][]string{},
			Stored: &testmail.Stored{Origin: o}, to: "ann@y.test", content: content})
	}
	if _, err := (&detectRun{Env: env}).compare(t.Context(), name, trials); err != nil {
		t.Fatal(err)
	}
	for _, judged := range trials {
		rules = append(rules, judged.Rules[name])
	}
	return rules
}

// shortenSuffixList gives rspamd only the top-level domains of these tests. It compiles its whole list before it
// listens, which takes half a minute of a core, and longer than the harness waits if other tests share the machine.
func shortenSuffixList(t *testing.T, env *lab.Env) {
	dir, err := env.Folder("rspamd/override.d")
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(dir, "tld")
	proxytest.WriteFile(t, list, "com\ntest\n")
	proxytest.WriteFile(t, filepath.Join(dir, "options.inc"), fmt.Sprintf("url_tld = %q;\n", list))
}

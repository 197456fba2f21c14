package setup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestOnlyDomainsThatLeadHereCount(t *testing.T) {
	const (
		direct = "y.test. MX 10 mx.y.test.;"
		policy = `;_mta-sts.other.test. TXT "v=STSv1"`
	)
	for name, c := range map[string]struct{ zone, want, never string }{
		"moved away":          {direct + "other.test. MX 10 far.test.", "To go on", "far.test"},
		"moved, with MTA-STS": {direct + "other.test. MX 10 far.test." + policy, "lists other.test", "--force"},
		"NAT":                 {direct + "other.test. MX 10 alias.test.;other.test. MX 20 far.test.", "MX: far.test [203.0.113.25] for other.test.", "alias.test"},
		"NAT, with MTA-STS":   {direct + "other.test. MX 10 alias.test." + policy, "--force", "another MX"},
		"no MX, with MTA-STS": {direct + "other.test. A 192.0.2.1" + policy, "--force", "another MX"},
		"one backup for both": {direct + "y.test. MX 20 far.test.;other.test. MX 10 mx.y.test.;other.test. MX 20 far.test.", "for y.test and 1 more.", "--force"},
		"a gateway":           {"y.test. MX 10 far.test.;other.test. MX 10 far.test." + policy, "MX: far.test [203.0.113.25] for y.test.", "--force"},
		"the MX host fails":   {direct + "other.test. MX 10 far.test.;far.test. SERVFAIL", "not checked other.test for", "another MX"},
		"MTA-STS fails":       {direct + "_mta-sts.other.test. SERVFAIL", "not checked other.test for", "--force"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.installPostfix("")
			h.names.Set(t, append(strings.Split(c.zone, ";"), "mx.y.test. A 198.51.100.1", "alias.test. A 198.51.100.1", "far.test. A 203.0.113.25")...)
			out := fmt.Sprint(h.setup(Answers{Domains: []string{"y.test"}, Store: storeNothing}, false, ""))
			if !strings.Contains(out, c.want) || strings.Contains(out, c.never) {
				t.Errorf("want %q without %q in:\n%s", c.want, c.never, out)
			}
		})
	}
}

func TestSilentDomainsShareOneDeadline(t *testing.T) {
	smtptest.Long(t)
	h := newHost(t)
	h.installPostfix("")
	h.DNS.Timeout = time.Hour // only the plan's deadline can end a look-up
	h.outputs["postmap -s hash:/v"] = ""
	for i := range 500 {
		h.outputs["postmap -s hash:/v"] += fmt.Sprintf("d%d.lame.test\tOK\n", i)
	}
	h.names.Set(t, "y.test. MX 10 mx.y.test.", "lame.test. silent")
	out := h.mustSetup(Answers{Domains: []string{"y.test"}, Store: storeNothing}, false, "")
	if wantWords(t, out, "not checked d0.lame.test and 499 more"); strings.Contains(out, "another MX") {
		t.Error(out)
	}
}

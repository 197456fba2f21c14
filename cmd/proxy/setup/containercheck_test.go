package setup

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/mail/dns"
)

// check returns what "container --check" prints, and its error.
func (h *fakeHost) check(variables ...string) (string, error) {
	var out strings.Builder
	_, err := PrepareContainer(h.t.Context(), &h.Host, append([]string{"SETUP_DOMAINS=y.test", "SETUP_SERVER=" + h.server}, variables...), nil, &out)
	return out.String(), err
}

const policyRecord = `_mta-sts.y.test. 60 IN TXT "v=STSv1; id=1"`

func otherKey(host string) string {
	return "_25._tcp." + host + ". 60 IN TLSA 3 1 1 " + strings.Repeat("5e", 32)
}

// setMX gives y.test the MX mail.y.test and a backup, and these records.
func (h *fakeHost) setMX(records ...string) {
	h.names.Set(h.t, append(records, "y.test. 60 IN MX 10 mail.y.test.", "mail.y.test. 60 IN A 192.0.2.1", "alias.y.test. 60 IN A 192.0.2.1",
		"y.test. 60 IN MX 20 backup.z.test.", "backup.z.test. 60 IN A 192.0.2.9")...)
}

func TestContainerChecksRecords(t *testing.T) {
	const named, acme = "SETUP_HOSTNAME=mail.y.test ", "SETUP_STORE=settings SETUP_ACME=yes"
	tlsa := otherKey("mail.y.test")
	for name, c := range map[string]struct{ variables, record, fault, note string }{
		"the backup's TLSA":    {"", otherKey("backup.z.test"), "", ""},
		"TLSA":                 {named, tlsa, `^TLSA of mail.y.test: senders .* our certificate\. Name .*SETUP_TLS_KEY\.$`, ""},
		"TLSA, default name":   {"", tlsa, "TLSA of mail.y.test.*Set SETUP_HOSTNAME", ""},
		"TLSA, same address":   {"SETUP_HOSTNAME=alias.y.test", tlsa, "TLSA of mail.y.test", ""},
		"TLSA of another host": {"SETUP_HOSTNAME=new.y.test", tlsa, "", ""},
		"TLSA with ACME":       {named + acme, tlsa, "TLSA of mail.y.test", ""},
		"TLSA at an upgrade":   {ranBefore, tlsa, "", "TLSA of mail.y.test.*SETUP_TLS_CERT"},
		"MTA-STS":              {"", policyRecord, "^MTA-STS of y.test: .*self-signed.*SETUP_TLS_CERT", ""},
		"MTA-STS before move":  {"SETUP_HOSTNAME=new.y.test", policyRecord, "", "Before you move the MX: MTA-STS"},
		"MTA-STS with ACME":    {named + acme, policyRecord, "", "MTA-STS of y.test: warning"},
		"DNS down":             {"", "y.test. SERVFAIL", "", "The DNS does not answer"},
		"DNS list":             {"SETUP_DNS_LISTS=yes", "zen.spamhaus.org. SERVFAIL", "", "DNS list spamhaus-zen"},
		"engine":               {"SETUP_CLAMD=unix:/missing/clamd.ctl", otherKey("z.test"), "", "missing/clamd.ctl.*start it"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newContainer(t)
			h.setMX(c.record)
			out, err := h.check(strings.Fields(c.variables)...)
			if (err != nil) != (c.fault != "") || !regexp.MustCompile(c.fault).MatchString(fmt.Sprint(err)) || strings.Contains(fmt.Sprint(err), "\n") {
				t.Errorf("error %v, want %q", err, c.fault)
			}
			if (out != "") != (c.note != "") || !regexp.MustCompile(c.note).MatchString(out) {
				t.Errorf("printed %q, want %q", out, c.note)
			}
		})
	}
}

func TestContainerPassesOnceItsKeyIsPublished(t *testing.T) {
	h := newContainer(t)
	h.setMX(otherKey("mail.y.test"))
	_, err := h.check("SETUP_STORE=settings")
	h.setMX(otherKey("mail.y.test"), regexp.MustCompile(`_25\S+ IN TLSA 3 1 1 \w+`).FindString(fmt.Sprint(err)))
	if out, again := h.check("SETUP_STORE=settings"); err == nil || again != nil || out != "" {
		t.Error(err, again, out)
	}
}

func TestContainerStartsWithoutAskingTheDNS(t *testing.T) {
	h := newContainer(t)
	h.setMX(otherKey("mail.y.test"), policyRecord)
	variables := []string{"SETUP_DOMAINS=y.test", "SETUP_SERVER=" + h.server, "SETUP_DNS_LISTS=yes"}
	if _, err := PrepareContainer(t.Context(), &h.Host, variables, make(chan time.Time), t.Output()); err != nil || len(h.names.Asked()) > 0 {
		t.Error(err, h.names.Asked())
	}
}

func TestTheMailServerIsNotTakenForThisHost(t *testing.T) {
	h := newContainer(t)
	h.setMX()
	resolver := dns.New(h.DNS)
	defer resolver.Close()
	for server, want := range map[string]int{"mail.y.test:25": 0, "192.0.2.1:25": 0, "mail.y.test:10025": 1, "172.17.0.1:25": 1} {
		p := &Plan{resolver: resolver, answers: Answers{Server: server}}
		own, first := p.sortExchangers(t.Context(), []string{"mx.y.test"}, []*net.MX{{Host: "backup.z.test.", Pref: 20}, {Host: "mail.y.test.", Pref: 10}})
		if len(own) > 0 || len(first) != want {
			t.Error(server, own, first)
		}
	}
}

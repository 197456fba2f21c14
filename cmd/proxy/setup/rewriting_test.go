package setup

import (
	"os"
	"strings"
	"testing"

	"sluice/policy"
)

const (
	rewritesByDefault = rewriteClients + " = " + anyInterface + "\n"
	ownClients        = "inline:{127.0.0.1=local,192.0.2.1=local}" // of a fakeHost
)

// installRewritingPostfix gives the host a Postfix with the default of rewriteClients, and files that can be read.
func (h *fakeHost) installRewritingPostfix(services string) {
	h.installPostfix(services)
	h.outputs["postconf -x"] += rewritesByDefault + "master_service_disable = smtp/inet\n"
	h.write("/etc/postfix/main.cf", "")
	h.write("/etc/postfix/master.cf", "")
}

// checkRewriting returns the notes for two routes to one server.
func (h *fakeHost) checkRewriting(address string, identity policy.Identity) []string {
	rt := &policy.Route{Identity: identity, Servers: []policy.Server{{Address: address}}}
	return CheckRewriting(h.t.Context(), &h.Host, []*policy.Route{rt, rt})
}

func TestRewritingIsNamedWithItsRemedy(t *testing.T) {
	const (
		services = "127.0.0.1:10025 inet n - y - - smtpd\n192.0.2.1:10025 inet n - y - - smtpd\n2525 inet n - y - - smtpd\n628 inet n - y - - qmqpd\n"
		option   = "/inet/" + rewriteClients + "="
		remedy   = option + ownClients
	)
	for name, c := range map[string]struct {
		address        string
		identity       policy.Identity
		settings, want string
	}{
		"as setup left it":    {"127.0.0.1:10025", policy.IdentityXCLIENT, "", "127.0.0.1:10025" + remedy},
		"by name":             {"localhost:10025", policy.IdentityXCLIENT, "", "127.0.0.1:10025" + remedy},
		"a cluster's first":   {"192.0.2.1:10025", policy.IdentityXCLIENT, "", "192.0.2.1:10025" + remedy},
		"at all addresses":    {"127.0.0.1:2525", policy.IdentityXCLIENT, "", "2525" + remedy},
		"in capitals":         {"127.0.0.1:2525", policy.IdentityXCLIENT, rewriteClients + " = PERMIT_INET_INTERFACES", "2525" + remedy},
		"without XCLIENT":     {"127.0.0.1:2525", policy.IdentityNone, "", "2525" + option},
		"XFORWARD and logins": {"127.0.0.1:2525", policy.IdentityXFORWARD, "2525" + option + anyInterface + " permit_sasl_authenticated", "2525" + option + "permit_sasl_authenticated"},
		"mended":              {"127.0.0.1:10025", policy.IdentityXCLIENT, "127.0.0.1:10025" + remedy, ""},
		"chosen for all":      {"127.0.0.1:10025", policy.IdentityXCLIENT, rewriteClients + " = static:all", ""},
		"a PROXY header":      {"127.0.0.1:10025", policy.IdentityProxyV2, "", ""},
		"another host":        {"192.0.2.2:2525", policy.IdentityXCLIENT, "", ""},
		"another address":     {"127.0.0.2:10025", policy.IdentityXCLIENT, "", ""},
		"another port":        {"127.0.0.1:24", policy.IdentityXCLIENT, "", ""},
		"another program":     {"127.0.0.1:628", policy.IdentityNone, "", ""},
		"turned off":          {"127.0.0.1:25", policy.IdentityNone, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.installRewritingPostfix(services)
			h.outputs["postconf -Px"] = c.settings
			_, got, _ := strings.Cut(strings.Join(h.checkRewriting(c.address, c.identity), "\n"), "run: postconf -P ")
			if got = strings.Trim(strings.TrimSuffix(got, " && postfix reload"), "'"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestRewritingIsNotCheckedWithoutPostfix(t *testing.T) {
	h := newHost(t)
	h.installRewritingPostfix("2525 inet n - y - - smtpd\n")
	if notes := h.checkRewriting("192.0.2.2:2525", policy.IdentityXCLIENT); notes != nil || h.ran != nil {
		t.Errorf("for another host: got %q by %q", notes, h.ran)
	}
	h.outputs["postconf -x"] = "!permission denied"
	if notes := h.checkRewriting("127.0.0.1:2525", policy.IdentityXCLIENT); notes != nil {
		t.Error(notes)
	}
	if err := os.Remove(h.path("/etc/postfix/main.cf")); err != nil {
		t.Fatal(err)
	}
	h.ran = nil
	if notes := h.checkRewriting("127.0.0.1:2525", policy.IdentityXCLIENT); notes != nil || h.ran != nil {
		t.Errorf("got %q by %q", notes, h.ran)
	}
}

// The command may have been left out of the move, or an earlier release has set the host up.
func TestApplyNamesRewritingUntilItEnds(t *testing.T) {
	h := newHost(t)
	h.movePostfix(h.server)
	h.outputs["postconf -x"] += rewritesByDefault
	option := h.server + "/inet/" + rewriteClients + "=" + ownClients
	wantWords(t, h.mustSetup(Answers{Domains: []string{"y.test"}, Store: storeNothing}, true, ""), option)
	wantWords(t, h.mustSetup(Answers{}, true, ""), option)
	h.outputs["postconf -Px"] = option
	if out := h.mustSetup(Answers{}, true, ""); strings.Contains(out, rewriteClients) {
		t.Error(out)
	}
}

package dns

import (
	"cmp"
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// A stubbedHost has systemd-resolved. Each server answers with its own address, and calls that authentic.
// The stub makes up its answers about the host's own names and addresses.
type stubbedHost struct {
	*Resolver
	t *testing.T
}

// interfaceAddress is one of the host's that is not in /etc/hosts, and has no PTR record.
const interfaceAddress = "203.0.113.10"

func reverseName(address string) string {
	name, _ := dns.ReverseAddr(address)
	return name
}

func isOwnName(name string) bool {
	own := []string{"y.test.", "mx.y.test.", "kernel.y.test.", reverseName("127.0.1.1"), reverseName("2001:db8::1"), reverseName(interfaceAddress)}
	return slices.Contains(own, name)
}

func newStubbedHost(t *testing.T) stubbedHost {
	h, dir := stubbedHost{New(Settings{}), t}, t.TempDir()
	t.Cleanup(h.Close)
	h.system = system{
		resolvConf: filepath.Join(dir, "resolv.conf"), hosts: filepath.Join(dir, "hosts"), behindStub: filepath.Join(dir, "behind"),
	}
	h.attempt = func(_ context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
		address, _, _ := net.SplitHostPort(server)
		if address == "192.0.2.66" {
			return nil, &net.DNSError{Err: "connection refused", IsTemporary: true}
		}
		data := map[uint16]string{dns.TypeA: "A " + address, dns.TypeTXT: "TXT " + address, dns.TypePTR: "PTR " + address + ".test.",
			dns.TypeMX: "MX 0 mx.test.", dns.TypeTLSA: "TLSA 3 1 1 00"}[q.kind]
		m, ttl := &dns.Msg{MsgHdr: dns.MsgHdr{AuthenticatedData: true}}, " 60 "
		switch {
		case address == "127.0.0.53" && isOwnName(q.name):
			m.Authoritative, ttl = true, " 0 "
		case q.name == reverseName(interfaceAddress):
			return m.SetRcode(m, dns.RcodeNameError), nil
		}
		if rr, _ := dns.NewRR(q.name + ttl + data); data != "" {
			m.Answer = []dns.RR{rr}
		}
		return m, nil
	}
	h.write(h.system.resolvConf, "nameserver 127.0.0.53\noptions edns0 trust-ad\nsearch .\n")
	h.write(h.system.behindStub, "nameserver 192.0.2.53\n")
	h.write(h.system.hosts, "127.0.1.1 MX.y.test mx # by cloud-init\n2001:db8::1 y.test.\n")
	return h
}

func (h stubbedHost) write(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
	h.cache.clear()
}

func (h stubbedHost) want(what, got, want string) {
	h.t.Helper()
	if !strings.HasPrefix(got, want) {
		h.t.Errorf("%s: %s, want %s", what, got, want)
	}
}

func (h stubbedHost) findAsked(name string) string { return shown(h.LookupTXT(h.t.Context(), name)) }

func TestOwnNamesAreAskedBehindTheStub(t *testing.T) {
	const stub, behind = "127.0.0.53", "192.0.2.53"
	h, ctx := newStubbedHost(t), t.Context()
	for name, want := range map[string]string{"mx.y.test": behind, "Y.test.": behind, "kernel.y.test": behind, "_dmarc.y.test": stub, "cloud-init": stub} {
		h.want(name, h.findAsked(name), want)
	}
	for address, want := range map[string]string{"127.0.1.1": behind, "2001:db8::1": behind, "192.0.2.7": stub} {
		h.want(address, shown(h.LookupAddr(ctx, address)), want)
	}
	h.want("the host as others see it", shown(h.LookupHost(ctx, "kernel.y.test")), behind)
	h.want("the same host as a route's server", shown(h.LookupServer(ctx, "kernel.y.test")), stub)
	h.want("a route's server in /etc/hosts", shown(h.LookupServer(ctx, "mx.y.test")), "127.0.1.1")

	h.write(h.system.resolvConf, "nameserver 127.0.0.53\nnameserver 192.0.2.9\n")
	h.want("with a further server", h.findAsked("y.test"), stub)
	h.Set(Settings{Servers: []string{stub + ":53"}})
	h.want("with dns.servers", h.findAsked("y.test"), stub)
}

func TestMissingPTRBehindTheStub(t *testing.T) {
	if names, err := newStubbedHost(t).LookupAddr(t.Context(), interfaceAddress); !IsNotFound(err) {
		t.Errorf("%q, %v", names, err)
	}
}

func TestWhichAnswersAreMadeUp(t *testing.T) {
	records := func(text string) []dns.RR {
		rr, _ := dns.NewRR(text)
		return []dns.RR{rr}
	}
	own := dns.MsgHdr{Authoritative: true}
	for name, c := range map[string]struct {
		m    dns.Msg
		want bool
	}{
		"the host's address":          {dns.Msg{MsgHdr: own, Answer: records("y.test. 0 A 127.0.1.1")}, true},
		"the denial of other records": {dns.Msg{MsgHdr: own}, true},
		"a record that is not cached": {dns.Msg{Answer: records("y.test. 0 A 192.0.2.1")}, false},
		"a real zone's record":        {dns.Msg{MsgHdr: own, Answer: records("y.test. 60 A 192.0.2.1")}, false},
		"a real zone's denial":        {dns.Msg{MsgHdr: own, Ns: records("test. 0 SOA a. b. 1 1 1 1 0")}, false},
		"no such name":                {dns.Msg{MsgHdr: dns.MsgHdr{Authoritative: true, Rcode: dns.RcodeNameError}}, false},
	} {
		if isMadeUp(&c.m) != c.want {
			t.Errorf("%s: made up is %t", name, !c.want)
		}
	}
}

func TestOnlyTheStubIsTrustedToValidate(t *testing.T) {
	h, ctx := newStubbedHost(t), t.Context()
	if _, authentic, err := h.LookupExchangers(ctx, "y.test"); authentic || err != nil {
		t.Errorf("MX from behind the stub: authentic is %t, %v", authentic, err)
	}
	if records, authentic, err := h.LookupTLSA(ctx, "mx.y.test", 25); len(records) != 1 || !authentic {
		t.Errorf("DANE for a route's server: %v, %t, %v", records, authentic, err)
	}
	if records, _, err := h.LookupDANE(ctx, "mx.y.test", 25); len(records) != 1 {
		t.Errorf("DANE for outgoing mail: %v, %v", records, err)
	}
}

func TestFailureBehindTheStubIsTemporary(t *testing.T) {
	h := newStubbedHost(t)
	for list, want := range map[string]string{
		"nameserver 192.0.2.66\n": "!failed", "# No DNS servers known.\n": "!failed", "nameserver 192.0.2.66\nnameserver 192.0.2.54\n": "192.0.2.54",
	} {
		h.write(h.system.behindStub, list)
		h.want(list, h.findAsked("y.test"), want)
		h.want("another name", h.findAsked("z.test"), "127.0.0.53")
	}
	if err := os.Remove(h.system.behindStub); err != nil {
		t.Fatal(err)
	}
	h.want("without the list", h.findAsked("mx.y.test"), "!failed")
}

func TestMissingServersAreReportedWithoutAProbe(t *testing.T) {
	h := newStubbedHost(t)
	h.write(h.system.behindStub, "# No DNS servers known.\n")
	h.findAsked("z.test")
	if all := h.Servers(); len(all) != 1 {
		t.Errorf("before a name was hidden: %+v", all)
	}
	h.findAsked("y.test")
	all := h.Servers()
	h.want("the reason", all[len(all)-1].Reason, "its list of servers is empty or missing, so this host")
}

func TestFailureBehindTheStubIsReported(t *testing.T) {
	h := newStubbedHost(t)
	for _, step := range []struct{ list, want string }{
		{"nameserver 192.0.2.66\n", "connection refused"}, {"", "its list of servers is empty"}, {"nameserver 192.0.2.66\nnameserver 192.0.2.53\n", "127.0.0.53:53"},
	} {
		h.write(h.system.behindStub, step.list)
		h.findAsked("y.test")
		h.probeBehindStub(t.Context())
		all := h.Servers()
		last := all[len(all)-1]
		h.want(step.list, cmp.Or(last.Reason, last.Address), step.want)
	}
}

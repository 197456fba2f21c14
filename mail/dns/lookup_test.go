package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// resolverFor returns a Resolver that asks a server with this table.
func resolverFor(t *testing.T, table ...string) (*Resolver, *smtptest.DNS) {
	t.Helper()
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t, table...)
	r := New(Settings{Servers: []string{server.Addr}})
	t.Cleanup(r.Close)
	return r, server
}

// shown returns the result of a look-up as a word: the records, or the kind of error.
func shown(found any, err error) string {
	text := fmt.Sprint(found)
	if s, is := strings.CutPrefix(text, "["); is {
		text = strings.TrimSuffix(s, "]")
	}
	if e, is := errors.AsType[*net.DNSError](err); is {
		text += "!"
		for _, f := range []struct {
			set  bool
			name string
		}{{e.IsNotFound, "none"}, {e.IsTimeout, "timeout"}, {e.IsTemporary && !e.IsTimeout, "failed"}} {
			if f.set {
				text += f.name
			}
		}
	} else if err != nil {
		text += "?"
	}
	return text
}

func TestLookups(t *testing.T) {
	r, _ := resolverFor(t,
		`y.test. 60 IN TXT "v=spf1 " "-all"`, `y.test. 60 IN TXT "say \"hi\" \\ \195\188"`,
		"y.test. 60 IN MX 20 b.test.", "y.test. 60 IN MX 10 a.test.", "null.test. 60 IN MX 0 .", `odd.test. 60 IN MX 1 a\ b.test.`,
		"a.test. 60 IN A 192.0.2.1", "a.test. 60 IN AAAA 2001:db8::1", "four.test. 60 IN A 192.0.2.4",
		"xn--bcher-kva.test. 60 IN A 192.0.2.5",
		"half.test. 60 IN A 192.0.2.6", "_25._tcp.a.test. 60 IN TLSA 3 1 1 AABB",
		"long.test. cut", "long.test. 60 IN A 192.0.2.7",
		"guessed.test. guessed", "guessed.test. 60 IN A 192.0.2.8",
		"doubtful.test. doubtful", "doubtful.test. 60 IN A 192.0.2.9", "_25._tcp.doubtful.test. 60 IN TLSA 3 1 1 AABB", "doubtful.test. 60 IN MX 1 a.test.",
		"www.test. 60 IN CNAME web.test.", "web.test. 60 IN CNAME a.test.", "gone.test. 60 IN CNAME none.test.", "round.test. 60 IN CNAME round.test.",
		"terse.test. terse", "terse.test. 60 IN CNAME www.test.", "circle.terse.test. 60 IN CNAME circle.terse.test.",
		"bad.test. SERVFAIL", "no.test. REFUSED",
		"1.2.0.192.in-addr.arpa. 60 IN PTR a.test.", "1.2.0.192.in-addr.arpa. 60 IN PTR b.test.",
		"4.2.0.192.in-addr.arpa. 60 IN PTR a.test.", "5.2.0.192.in-addr.arpa. 60 IN PTR bad.test.", "6.2.0.192.in-addr.arpa. SERVFAIL",
		"1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa. 60 IN PTR a.test.",
	)
	ctx := t.Context()
	txt := func(name string) string { return shown(r.LookupTXT(ctx, name)) }
	mx := func(name string) string {
		found, err := r.LookupMX(ctx, name)
		var texts []string
		for _, m := range found {
			texts = append(texts, fmt.Sprint(m.Pref, " ", m.Host))
		}
		return shown(texts, err)
	}
	ip := func(name string) string {
		found, err := r.LookupIPAddr(ctx, name)
		var texts []string
		for _, a := range found {
			texts = append(texts, a.String())
		}
		return shown(texts, err)
	}
	list := func(name string) string { return shown(r.LookupList(ctx, name)) }
	names := func(addr string) string { return shown(r.LookupAddr(ctx, addr)) }
	host := func(addr string) string { return shown(r.HostName(ctx, netip.MustParseAddr(addr))) }
	tlsa := func(name string) string {
		records, authentic, err := r.LookupTLSA(ctx, name, 25)
		return shown([]any{records, authentic}, err)
	}
	for _, tt := range []struct {
		look func(string) string
		name string
		want string
	}{
		{txt, "y.test", `v=spf1 -all say "hi" \ ü`},
		{txt, "Y.Test.", `v=spf1 -all say "hi" \ ü`},
		{txt, "a.test", "!none"},
		{txt, "none.test", "!none"},
		{mx, "y.test", "10 a.test. 20 b.test."},
		{mx, "null.test", "0 ."},
		{mx, "odd.test", ""}, // not a possible host name
		{mx, "bad.test", "!failed"},
		{mx, "no.test", "!failed"},
		{ip, "a.test", "192.0.2.1 2001:db8::1"},
		{ip, "four.test", "192.0.2.4"},
		{ip, "192.0.2.9", "192.0.2.9"},
		{ip, "bücher.test", "192.0.2.5"},
		{ip, "long.test", "192.0.2.7"},
		{ip, "guessed.test", "192.0.2.8"},
		{ip, "www.test", "192.0.2.1 2001:db8::1"},
		{ip, "terse.test", "192.0.2.1 2001:db8::1"},
		{ip, "gone.test", "!none"},
		{ip, "round.test", "!failed"},
		{ip, "circle.terse.test", "!failed"},
		{ip, "", "!none"},
		{ip, ".", "!none"},
		{ip, "a..test", "!none"},
		{ip, `a\.test`, "!none"},
		{ip, "a b.test", "!none"},
		{ip, "\xff.test", "!none"},
		{ip, strings.Repeat("a", 64) + ".test", "!none"},
		{ip, strings.Repeat("a.", 130) + "test", "!none"},
		{ip, strings.Repeat("ü", 10000), "!none"},
		{list, "a.test", "192.0.2.1"},
		{names, "192.0.2.1", "a.test. b.test."},
		{names, "192.0.2.99", "!none"},
		{names, "nonsense", "!none"},
		{host, "192.0.2.1", "a.test"},
		{host, "::ffff:192.0.2.1", "a.test"},
		{host, "2001:db8::1", "a.test"},
		{host, "192.0.2.4", ""}, // a.test does not have this address
		{host, "192.0.2.99", ""},
		{host, "192.0.2.5", "!failed"},
		{host, "192.0.2.6", "!failed"},
		{tlsa, "a.test", "[{3 1 1 aabb}] true"},
		{tlsa, "four.test", "[] true"},
		{tlsa, "doubtful.test", "[] false"},
		{tlsa, "bad.test", "[] false!failed"},
	} {
		if got := tt.look(tt.name); got != tt.want {
			t.Errorf("%q: %s, want %s", tt.name, got, tt.want)
		}
	}
	for domain, want := range map[string]bool{"y.test": true, "doubtful.test": false} {
		if mx, authentic, err := r.LookupExchangers(ctx, domain); err != nil || len(mx) == 0 || authentic != want {
			t.Errorf("%s: %v, authentic %v, %v", domain, mx, authentic, err)
		}
	}
}

// If the look-up of one family fails, the addresses of the other are returned together with the
// error.
func TestOneFamily(t *testing.T) {
	r, _ := resolverFor(t)
	r.attempt = tableOf(t, "half.test. 60 IN A 192.0.2.6")
	four, err := r.LookupIPAddr(t.Context(), "half.test")
	if len(four) != 1 || err == nil || IsNotFound(err) {
		t.Errorf("%v, %v", four, err)
	}
	if found, err := r.LookupServer(t.Context(), "half.test"); len(found) != 1 || err != nil {
		t.Errorf("for a route: %v, %v", found, err)
	}
}

// A macro of SPF puts a whole address into a name, and clients write anything after HELO.
func TestNameWithSigns(t *testing.T) {
	r, _ := resolverFor(t, `ann\@x.test.spf.test. 60 IN TXT "listed"`)
	for name, want := range map[string]string{"ann@x.test.spf.test": "listed", `mx.test"`: "!none"} {
		if got := shown(r.LookupTXT(t.Context(), name)); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestLookupServer(t *testing.T) {
	r, server := resolverFor(t, "mail.corp.test. 60 IN A 192.0.2.1", "y.test. 60 IN A 192.0.2.2", "bad. SERVFAIL")
	dir := t.TempDir()
	r.system = system{resolvConf: filepath.Join(dir, "resolv.conf"), hosts: filepath.Join(dir, "hosts")}
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(r.system.resolvConf, "search lab.test corp.test\n")
	write(r.system.hosts, "# of the lab\n192.0.2.9 box Box2.test # new\n::1 box\nnonsense box\n\n")
	for name, want := range map[string]string{
		"box": "192.0.2.9 ::1", "box2.TEST.": "192.0.2.9", "mail": "192.0.2.1", "mail.": "!none", "y.test": "192.0.2.2",
		"nobody": "!none", "bad.": "!failed",
	} {
		if got := shown(r.LookupServer(t.Context(), name)); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	// Other look-ups ignore /etc/hosts and the search list.
	if got := shown(r.LookupIPAddr(t.Context(), "mail")); got != "!none" {
		t.Error(got)
	}
	// Without servers in the settings, those in the file are used. The file is read again when it
	// changes.
	r.Set(Settings{})
	write(r.system.resolvConf, "search corp.test\nnameserver 127.0.0.9\nnameserver ::1\n")
	if got := r.servers(); !slices.Equal(got, []string{"127.0.0.9:53", "[::1]:53"}) {
		t.Error(got)
	}
	write(r.system.resolvConf, "options edns0\n")
	if got := r.servers(); !slices.Equal(got, []string{"127.0.0.1:53"}) {
		t.Error(got)
	}
	if err := os.Remove(r.system.resolvConf); err != nil {
		t.Fatal(err)
	}
	if got := r.servers(); !slices.Equal(got, []string{"127.0.0.1:53"}) {
		t.Error(got)
	}
	server.Asked()
}

// All queries of a session share one deadline. After it, only cached answers are returned.
func TestDeadline(t *testing.T) {
	r, server := resolverFor(t, "a.test. 60 IN A 192.0.2.1")
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if got := shown(r.LookupList(over, "a.test")); got != "!timeout" || len(server.Asked()) != 0 {
		t.Errorf("%s, and somebody was asked", got)
	}
	for _, ctx := range []context.Context{t.Context(), over} {
		if got := shown(r.LookupList(ctx, "a.test")); got != "192.0.2.1" {
			t.Error(got)
		}
	}
}

func TestFindHost(t *testing.T) {
	r, server := resolverFor(t, "four.test. 60 IN A 192.0.2.1", "six.test. 60 IN AAAA 2001:db8::1", `text.test. 60 IN TXT "x"`, "broken.test. SERVFAIL")
	for name, want := range map[string]string{"four.test": "A", "six.test": "A AAAA", "text.test": "A AAAA!none", "nobody.test": "A!none", "broken.test": "A!failed"} {
		err := r.FindHost(t.Context(), name)
		kinds := strings.ReplaceAll(strings.Join(slices.Compact(server.Asked()), " "), name+". ", "")
		if got := shown(kinds, err); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

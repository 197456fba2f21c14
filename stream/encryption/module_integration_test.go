//go:build integration

package encryption

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/attachment"
	"sluice/filter/filtertest"
	"sluice/filter/literal"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/test/smtptest"
)

// scan returns the rules that a message for recipients of these tenants gets, apart from encrypted.mail.
func scan(t *testing.T, m Module, message string, tenants ...string) string {
	content := filter.Content{Unpack: unpack.Limits{Depth: 20}} // so that our own limit comes first
	chain := must(filter.New(filter.Entry{Module: content}, filter.Entry{Module: literal.Module{}}, filter.Entry{Module: attachment.Module{}}, filter.Entry{Module: m}))
	visit := chain.Visit()
	visit.Connect(t.Context(), filter.Session{})
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	var to []filter.Recipient
	for _, tenant := range tenants {
		to = append(to, filter.Recipient{Scope: &policy.Scope{Tenant: tenant}})
	}
	run.Open(to)
	for p := range slices.Chunk([]byte(message), 1000) {
		run.Write(p)
	}
	rules := slices.DeleteFunc(filtertest.Rules(run.Finish(t.Context())), func(r string) bool { return strings.HasPrefix(r, "encrypted.") })
	slices.Sort(rules)
	return strings.Join(slices.Compact(rules), " ")
}

func TestDecrypt(t *testing.T) {
	t.Parallel()
	p := newPeer(t)
	m := Module{Limits: unpack.Limits{Held: 1 << 20}, Memory: unpack.NewMemory(64 << 20)}
	for _, tenant := range []string{"x", "y"} {
		p.makePGP(tenant+"@z.test", "never")
		m.Add(tenant, must(ParsePrivateKeys(p.gpg(nil, "--export-secret-subkeys "+tenant+"@z.test"))))
	}
	encrypt := func(content, how string) string {
		return wrapPGP(p.gpg([]byte(content), "--armor --encrypt "+how))
	}
	const toX, opened, found = "-r x@z.test", "decrypt.opened", "decrypt.opened literal.gtube"
	spam := "Content-Type: text/plain\r\n\r\n" + literal.GTUBE() + "\r\n" + string(smtptest.Lines(2000))
	good := encrypt(spam, toX)
	damaged := p.gpg([]byte(spam), "-z 0 --encrypt "+toX)
	damaged[len(damaged)-100] ^= 1 // far behind the text that modules would find
	armoured := bytes.ReplaceAll(p.gpg(damaged, "--enarmor"), []byte("ARMORED FILE"), []byte("MESSAGE"))
	deep := good
	for range mostParts {
		deep = encrypt(deep, toX)
	}
	for what, c := range map[string]struct{ message, tenants, want string }{
		"spam":                 {good, "x", found},
		"through Exchange":     {asExchange(good), "x x", found},
		"signed, uncompressed": {encrypt(spam, "-z 0 --sign -r y@z.test "+toX), "x", found},
		"a hidden recipient":   {encrypt(spam, "-R x@z.test"), "x", found},
		"twice":                {encrypt(good, toX), "x", found},
		"harmless":             {encrypt("Content-Type: text/plain\r\n\r\nHello\r\n", toX), "x", opened},
		"a program":            {encrypt(string(filtertest.Attached("invoice.exe", []byte("MZ"))), toX), "x", "attachment.banned " + opened},
		"not encrypted":        {"From: a@x.test\r\n\r\nHello\r\n", "x", ""},
		"another tenant's key": {good, "y", ruleClosed},
		"a tenant without":     {good, "z", ""},
		"two tenants":          {good, "x y", ""},
		"damaged at its end":   {wrapPGP(armoured), "x", ruleClosed},
		"without integrity":    {encrypt(spam, "--rfc2440 --cipher-algo AES "+toX), "x", ruleClosed},
		"inflates too far":     {encrypt(spam+strings.Repeat("\r\n", 1<<20), toX), "x", ruleClosed},
		"too large":            {encrypt(spam+strings.Repeat("\r\n", 400<<10), "-z 0 "+toX), "x", ruleClosed},
		"too deep":             {deep, "x", ruleClosed + " " + opened},
	} {
		if got := scan(t, m, c.message, strings.Fields(c.tenants)...); got != c.want || m.Memory.Held() != 0 {
			t.Errorf("%s: got %q, want %q; %d octets are still held", what, got, c.want, m.Memory.Held())
		}
	}
	m.Memory.SetLimit(1)
	if got := scan(t, m, good, "x"); !strings.Contains(got, "decrypt.failed") {
		t.Errorf("without memory: %q", got)
	}
}

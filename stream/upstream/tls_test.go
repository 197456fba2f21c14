package upstream

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"slices"
	"testing"
	"time"

	"sluice/policy"
	"sluice/stream/tls/dane"
	"sluice/test/smtptest"
)

// picky makes s fail on a ClientHello with a post-quantum key.
func picky(s *smtptest.Server) *smtptest.Server {
	s.TLS.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedCurves, tls.X25519MLKEM768) {
			return nil, errors.New("too long")
		}
		return nil, nil
	}
	return s
}

// failingAt makes s give an answer to STARTTLS, or to the EHLO after it.
func failingAt(s *smtptest.Server, verb string, a smtptest.Answer) *smtptest.Server {
	s.Hook = func(c smtptest.Command) smtptest.Answer {
		secured := slices.ContainsFunc(s.Commands(), func(o smtptest.Command) bool { return o.Conn == c.Conn && o.Verb == "STARTTLS" })
		if c.Verb == verb && secured {
			return a
		}
		return smtptest.Answer{}
	}
	return s
}

// negativeSerial returns a certificate that Go would not write. Its signature is wrong, which neither DANE-EE nor a pin checks.
func negativeSerial(t *testing.T) tls.Certificate {
	key, template := newKey(t), &x509.Certificate{SerialNumber: big.NewInt(0x7abcdef0)}
	leaf := signed(t, template, template, key, key)
	der := bytes.Replace(leaf.Raw, []byte{0x7a, 0xbc, 0xde, 0xf0}, []byte{0x8a, 0xbc, 0xde, 0xf0}, 1)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

func TestTLSThatFailsOnce(t *testing.T) {
	own, negative := smtptest.NewCA().Certificate("any.test"), negativeSerial(t)
	valid := smtptest.TheCA().Certificate("mx.y.test")
	const unmet = "451 4.7.5 Secure connection to the recipient's server not possible: "
	cut, refused := smtptest.Answer{Cut: true}, smtptest.Answer{Reply: "454 4.7.0 not now"}
	for name, c := range map[string]struct {
		server *smtptest.Server
		demand string
		want   string // the level, or the reply
	}{
		"long hello":                   {picky(serving(own)), "", "encrypted"},
		"long hello, MTA-STS":          {picky(serving(valid)), "sts", "mta-sts"},
		"long hello, DANE":             {picky(serving(own)), "dane", "dane"},
		"the same checks, MTA-STS":     {picky(serving(own)), "sts", unmet + "MTA-STS demands TLS, but server's certificate has the wrong name"},
		"the same checks, DANE":        {picky(serving(valid)), "dane", unmet + "DANE demands TLS, but server's certificate matches no TLSA record"},
		"unknown authority":            {serving(smtptest.NewCA().Certificate("mx.y.test")), "verify", unmet + "the route demands TLS, but server's certificate is not trusted"},
		"no STARTTLS":                  {&smtptest.Server{}, "sts", unmet + "MTA-STS demands TLS, but server does not offer STARTTLS"},
		"no handshake":                 {&smtptest.Server{TLS: &tls.Config{}}, "", "none"},
		"no handshake, MTA-STS":        {&smtptest.Server{TLS: &tls.Config{}}, "sts", unmet + "MTA-STS demands TLS, but TLS handshake failed"},
		"hang-up at STARTTLS":          {failingAt(serving(valid), "STARTTLS", cut), "", "none"},
		"hang-up at STARTTLS, MTA-STS": {failingAt(serving(valid), "STARTTLS", cut), "sts", unmet + "MTA-STS demands TLS, but STARTTLS failed"},
		"STARTTLS refused, DANE":       {failingAt(serving(own), "STARTTLS", refused), "dane", unmet + "DANE demands TLS, but STARTTLS failed"},
		"hang-up at EHLO":              {failingAt(serving(valid), "EHLO", cut), "", "none"},
		"EHLO refused":                 {failingAt(serving(valid), "EHLO", refused), "", "none"},
		"hang-up at EHLO, MTA-STS":     {failingAt(serving(valid), "EHLO", cut), "sts", unmet + "MTA-STS demands TLS, but the session failed after"},
		"negative serial number":       {serving(negative), "", "encrypted"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOutside(t)
			o.domain("y.test", c.server)
			switch c.demand {
			case "sts":
				o.sts("y.test", "enforce", "mx.y.test")
			case "dane":
				o.publish(tlsaLine("mx.y.test", dane.EE, own))
			case "verify":
				o.route.TLS = policy.TLSVerify
			}
			if c.want[0] != '4' {
				if got := o.level("y.test"); got != c.want {
					t.Errorf("%s, want %s", got, c.want)
				}
				return
			}
			wantReplies(t, o.send("pat@y.test"), c.want)
			if told(c.server, "MAIL") > 0 {
				t.Error("the server got MAIL")
			}
		})
	}
}

func TestGreetingMayTakeMinutes(t *testing.T) {
	const slow = 100 * time.Second
	for name, c := range map[string]struct {
		greets []time.Duration // by server
		word   string
		want   string
	}{
		"alone":          {[]time.Duration{230 * time.Second}, "", "250"},
		"EHLO":           {[]time.Duration{230 * time.Second}, "EHLO", "250"},
		"both":           {[]time.Duration{slow, slow}, "", "250"},
		"behind a mute":  {[]time.Duration{never, slow}, "", "250"},
		"before a mute":  {[]time.Duration{40 * time.Second, never}, "", "250"},
		"behind two":     {[]time.Duration{never, never, 0}, "", "250"},
		"nobody, alone":  {[]time.Duration{never}, "", "451 4.4.1"},
		"nobody, of two": {[]time.Duration{never, never}, "", "451 4.4.1"},
	} {
		t.Run(name, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				v := newVirtual(t, func(host, line string) time.Duration {
					return slowAt(host, c.word, c.greets[host[0]-'a'])(host, line)
				})
				v.route = &policy.Route{Name: "smart", TLS: policy.TLSMay}
				for i := range c.greets {
					address, _ := v.LookupHost(t.Context(), string(rune('a'+i)))
					v.route.Servers = append(v.route.Servers, policy.Server{Address: address[0].String() + ":25", Priority: i})
				}
				wantReplies(t, v.send("pat@y.test"), c.want)
			})
		})
	}
}

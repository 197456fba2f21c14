package dns

import (
	"errors"
	"testing"

	"github.com/miekg/dns"

	"sluice/mail/dnsname"
)

func TestNameWithoutRecordsDiffersFromNoName(t *testing.T) {
	for code, want := range map[int]bool{dns.RcodeSuccess: true, dns.RcodeNameError: false} {
		a, hops := new(answer), maxAliases
		a.read(&dns.Msg{MsgHdr: dns.MsgHdr{Rcode: code}}, question{name: "y.test.", kind: dns.TypeMX}, &hops)
		if err := a.error(); !IsNotFound(err) || errors.Is(err, dnsname.ErrNoData) != want {
			t.Errorf("%s: %#v", dns.RcodeToString[code], err)
		}
	}
}

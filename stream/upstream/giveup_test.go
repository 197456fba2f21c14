package upstream

import (
	"context"
	"testing"

	"github.com/VictoriaMetrics/metrics"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

func TestGivingUpIsNoFailedDial(t *testing.T) {
	for givesUp, want := range map[bool]uint64{true: 0, false: 1} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		server := &smtptest.Server{Hook: func(smtptest.Command) smtptest.Answer {
			if givesUp {
				cancel()
			}
			return smtptest.Answer{Cut: true}
		}}
		if err := server.Start(); err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		servers, settings := New(nil, nil, nil), Settings{Hostname: "mx.y.test"}.WithDefaults()
		defer servers.Close()
		rt := &policy.Route{Name: "giveup", TLS: policy.TLSNone, Servers: []policy.Server{{Address: server.Addr()}}}
		count := func() (sum uint64) {
			for _, result := range []string{"refused", "banner"} {
				sum += metrics.GetOrCreateCounter(`sluice_upstream_dial_total{route="giveup",result="` + result + `"}`).Get()
			}
			return sum
		}
		before := count()
		_, err := servers.Deliver(&settings, rt, wire.Mail{Size: -1}, nil).Open(ctx, []wire.Rcpt{{To: wire.PathOf("a", "y.test")}})
		if got := count() - before; err == nil || min(got, 1) != want {
			t.Errorf("giving up %v: %d failures, %v", givesUp, got, err)
		}
	}
}

package vaultmail

import (
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/links"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/smtptest"
)

// addRelay returns the address of a relay listener for the school. Mail leaves for far, as if it were encrypted.
func (r *rig) addRelay(far *smtptest.Server) string {
	r.changePolicy(func(s *policy.Settings) {
		s.Relay.Clients = []policy.RelayClient{{Name: "office", Tenant: "school", Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}}
		s.Relay.Routes = []policy.Route{{Domains: []string{"*"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: far.Addr()}}}}
	})
	outbox, setup := &Outbox{Vault: r.Vault, Memory: cluster.New(cluster.Config{}), Policy: r.Policy}, *r.setup.Load()
	setup.Relay = stream.Relay{
		Chain: chainOf(r.t, filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, outbox.Entry()),
		Sent:  outbox.Keep,
		Prepare: func(_ context.Context, d *stream.Departure) error {
			d.Copies[0].Fields, d.Copies[0].Content = []byte("DKIM-Signature: v=1\r\n"), net.Buffers{[]byte("Subject: ...\r\n\r\nsealed\r\n")}
			return nil
		},
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(r.t, err)
	server := &stream.Server{Setup: func() *stream.Setup { return &setup }, Notes: &smtptest.Notes{}, Record: func(record *stream.Record) {
		if record.ID != "" {
			r.records <- record
		}
	}}
	served := make(chan error, 1)
	go func() { served <- server.Serve(&stream.Listener{Listener: l, Relay: true}) }()
	r.t.Cleanup(func() {
		must(r.t, server.Shutdown(context.Background()))
		must(r.t, <-served)
	})
	return l.Addr().String()
}

func TestCopyOfSentMail(t *testing.T) {
	t.Parallel()
	var open, refuses atomic.Bool
	far := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		switch {
		case strings.Contains(c.Line, "late@") && !open.Load():
			a.Reply = "450 4.2.0 greylisted"
		case c.Verb == "." && refuses.Load():
			a.Reply = "554 5.7.1 not this text"
		}
		return a
	}}
	must(t, far.Start())
	t.Cleanup(far.Close)
	r := startRig(t, options{})
	addr := r.addRelay(far)
	send := func(want, from, content string, to ...string) *stream.Record {
		t.Helper()
		c := smtptest.Dial(t, addr)
		c.Hello()
		c.Do("MAIL FROM:<" + from + ">")
		for _, one := range to {
			c.Do("RCPT TO:<" + one + ">")
		}
		if got := c.Data(content); !strings.HasPrefix(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		c.Quit()
		return <-r.records
	}
	refuses.Store(true)
	send("554 ", "ann@y.test", letter("refused", 0), "pat@far.test")
	refuses.Store(false)
	send("250 ", "shy@y.test", letter("of a mailbox without copies", 0), "pat@far.test")
	send("250 ", "", letter("of nobody", 0), "pat@far.test")
	minutes := letter("minutes", 2000)
	record := send("250 ", "Office@y.test", minutes, "late@near.test", "pat@far.test")
	if late, pat := record.Recipients[0], record.Recipients[1]; late.Reply != "450 4.2.0 greylisted" || late.TLS != "" ||
		!strings.HasPrefix(pat.Reply, "250 ") || pat.TLS != "none" || !record.Signed || !record.OwnSender {
		t.Errorf("the record: %+v", record)
	}
	open.Store(true)
	send("250 ", "Office@y.test", "X-Attempt: 2\r\n"+minutes, "late@near.test")

	e := r.await(vault.Copy, "ann@y.test")[0]
	if c := e.Card; !c.Outgoing || c.Tenant != "school" || c.Envelope.To != "pat@far.test" || c.Subject != "minutes" || !strings.Contains(c.Text, "Good morning.") {
		t.Errorf("the card: %+v", c)
	}
	message, err := r.Vault.Open(t.Context(), e)
	must(t, err)
	kept, err := io.ReadAll(message)
	if must(t, err); string(kept) != minutes {
		t.Errorf("the copy is not what the client has sent: %.300q", kept)
	}

	left := len(far.Messages())
	for i, attached := range []bool{false, true} {
		reply, err := r.Restore(t.Context(), e, attached)
		if must(t, err); reply.Class() != 2 {
			t.Fatal(reply)
		}
		if got := r.arrived(i + 1)[i]; !slices.Equal(got.To, []string{"ann@y.test"}) || !strings.Contains(string(got.Content), minutes) {
			t.Errorf("restored to %q: %.600q", got.To, got.Content)
		}
	}
	if len(far.Messages()) != left || len(r.entries(vault.Copy)) != 1 {
		t.Error("restoring has sent the message again, or made a copy")
	}
}

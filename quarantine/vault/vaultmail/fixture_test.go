package vaultmail

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/cluster/store"
	"sluice/filter"
	"sluice/filter/links"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

const patience = smtptest.Patience

// beforeWrites returns a fault that only calls wait before each write.
func beforeWrites(wait func()) storetest.Fault {
	return func(_ context.Context, op, _ string) error {
		if op == "put" {
			wait()
		}
		return nil
	}
}

// A rig is a stream.Server with a vault. The tenant school has y.test and wants copies, firm has z.test. Mail with
// "offer" in its subject is held, and so is mail of more than 2 MB.
type rig struct {
	*Courier
	t       *testing.T
	addr    string
	up      *smtptest.Server // nil: the test has a server of its own
	disks   []*storetest.Faulty
	setup   atomic.Pointer[stream.Setup]
	records chan *stream.Record
}

// options change a rig.
type options struct {
	disks  int // 0: one
	hook   func(smtptest.Command) smtptest.Answer
	server string // address of a real one
	lmtp   bool
	engine filter.Entry
	setup  func(*stream.Setup)
}

func startRig(t *testing.T, o options) *rig {
	t.Helper()
	r := &rig{t: t, records: make(chan *stream.Record, 100)}
	if o.server == "" {
		r.up = &smtptest.Server{Extensions: []string{"PIPELINING", "8BITMIME", "SMTPUTF8", "DSN", "CHUNKING", "XFORWARD NAME ADDR PORT PROTO HELO SOURCE"}, Hook: o.hook, LMTP: o.lmtp}
		must(t, r.up.Start())
		t.Cleanup(r.up.Close)
		o.server = r.up.Addr()
	}
	v := r.openVault(max(o.disks, 1))
	entries := []filter.Entry{{Module: filter.Content{}}, {Module: links.Module{}}, Module{}.Entry()}
	var second *filter.Chain
	if o.engine.Module != nil {
		entries, second = append(entries, o.engine), chainOf(t, entries[0], o.engine)
	}
	setup := stream.Setup{
		Hostname: "mx.test", Policy: policyOf(t, settingsFor(o)), Chain: chainOf(t, entries...), BareNewline: stream.NormaliseBareNewline,
		Destinations: map[string]func(*stream.Parcel) stream.Destination{
			policy.InVault: func(p *stream.Parcel) stream.Destination { return Hold(v, p) },
		},
		Wrap: func(p *stream.Parcel, server stream.Destination) stream.Destination { return Copy(v, p, server) },
	}
	if o.setup != nil {
		o.setup(&setup)
	}
	r.setup.Store(setup.WithDefaults())
	server := r.serve()
	r.Courier = &Courier{
		Vault: v, Send: server.Send, Policy: func() *policy.Snapshot { return r.setup.Load().Policy },
		Engines: func() *filter.Chain { return second }, Sender: func() string { return "filter@mx.test" },
	}
	return r
}

func (r *rig) openVault(disks int) *vault.Vault {
	var stores []store.Store
	for i := range disks {
		r.disks = append(r.disks, storetest.NewFaulty(fmt.Sprint("disk", i)))
		stores = append(stores, r.disks[i])
	}
	key, err := vault.NewKey()
	must(r.t, err)
	v, err := vault.New(vault.Options{Stores: store.NewSet(stores...), Settings: vault.Settings{Keys: []string{key}}})
	must(r.t, err)
	r.t.Cleanup(func() { v.Close(r.t.Context()) })
	return v
}

// serve starts the server, and waits until it knows what the recipients' server supports.
func (r *rig) serve() *stream.Server {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(r.t, err)
	r.addr = l.Addr().String()
	server := &stream.Server{Setup: r.setup.Load, Notes: &smtptest.Notes{}, Record: func(record *stream.Record) {
		if record.ID != "" {
			r.records <- record
		}
	}}
	served := make(chan error, 1)
	go func() { served <- server.Serve(&stream.Listener{Listener: l}) }()
	r.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		must(r.t, server.Shutdown(ctx))
		must(r.t, <-served)
	})
	smtptest.Await(r.t, patience, "the probe", func() bool {
		c := smtptest.Dial(r.t, r.addr)
		defer c.Quit()
		c.Hello()
		return r.up == nil || c.Offers("DSN")
	})
	return server
}

func settingsFor(o options) policy.Settings {
	route := policy.Route{Domains: []string{"y.test", "z.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: o.server}}}
	if o.lmtp {
		route.Protocol = policy.LMTP
	}
	return policy.Settings{
		Vault: true, Routes: []policy.Route{route}, ReleaseWord: func(tenant string) string { return "word-of-" + tenant },
		Level: policy.Level{Quarantine: policy.InVault, Thresholds: policy.Thresholds{Quarantine: new(40.0)}, UserRules: []policy.UserRule{
			{Name: "offer", When: `header("subject") contains "offer"`, Score: new(50.0)},
			{Name: "large", When: "size > 2000000", Score: new(50.0)},
		}},
		Tenants: []policy.Tenant{
			{
				Name: "school", Domains: []string{"y.test"}, Level: policy.Level{Copies: new(true)},
				Aliases:   map[string]string{"office@y.test": "ann@y.test"},
				Mailboxes: map[string]policy.Level{"shy@y.test": {Copies: new(false)}, "open@y.test": {Thresholds: policy.Thresholds{Quarantine: new(0.0)}}},
			},
			{Name: "firm", Domains: []string{"z.test"}},
		},
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func policyOf(t *testing.T, s policy.Settings) *policy.Snapshot {
	t.Helper()
	p, err := policy.New(s)
	must(t, err)
	return p
}

func chainOf(t *testing.T, entries ...filter.Entry) *filter.Chain {
	t.Helper()
	c, err := filter.New(entries...)
	must(t, err)
	return c
}

// changePolicy puts other settings in force.
func (r *rig) changePolicy(change func(*policy.Settings)) {
	settings, setup := settingsFor(options{server: r.up.Addr()}), *r.setup.Load()
	change(&settings)
	setup.Policy = policyOf(r.t, settings)
	r.setup.Store(&setup)
}

// letter returns a message of about size octets, with lines that begin with dots. Only every tenth does, since each of
// them is a write of its own to the scanners, the engines and the vault.
func letter(subject string, size int) string {
	return fmt.Sprintf("From: =?utf-8?q?Caf=C3=A9?= <info@x.test>\r\nSubject: %s\r\nMessage-ID: <%x@x.test>\r\n\r\nGood morning.\r\n.\r\n..\r\n", subject, subject) +
		strings.Repeat("."+strings.Repeat("a line of an ordinary report, and one more\r\n", 10), size/441)
}

// send sends a message from a@x.test, and fails unless the reply to its end begins with want.
func (r *rig) send(want, content string, to ...string) {
	r.t.Helper()
	c := smtptest.Dial(r.t, r.addr)
	defer c.Quit()
	c.Hello()
	c.Envelope("a@x.test", to...)
	if got := c.Data(content); !strings.HasPrefix(got, want) {
		r.t.Fatalf("got %q, want %q", got, want)
	}
}

// entries returns all entries of a shelf, by mailbox.
func (r *rig) entries(shelf vault.Shelf) []vault.Entry {
	r.t.Helper()
	page, err := r.Vault.List(r.t.Context(), vault.Query{Shelf: shelf, Scope: vault.OfAll()})
	must(r.t, err)
	slices.SortStableFunc(page.Entries, func(a, b vault.Entry) int { return strings.Compare(a.Card.Mailbox, b.Card.Mailbox) })
	return page.Entries
}

// await waits until the entries of a shelf are one for each of these mailboxes. A copy may be late on a busy machine.
func (r *rig) await(shelf vault.Shelf, mailboxes ...string) (all []vault.Entry) {
	r.t.Helper()
	smtptest.Await(r.t, patience, "entries", func() bool { all = r.entries(shelf); return len(all) >= len(mailboxes) })
	var got []string
	for _, e := range all {
		got = append(got, e.Card.Mailbox)
	}
	if !slices.Equal(got, mailboxes) {
		r.t.Fatalf("%s has entries for %q, want %q", shelf, got, mailboxes)
	}
	return all
}

// release fails unless the release of an entry gets a reply with this code.
func (r *rig) release(code int, e vault.Entry) wire.Reply {
	r.t.Helper()
	reply, err := r.Release(r.t.Context(), e)
	if err != nil || reply.Code != code {
		r.t.Fatalf("released with %+v, %v; want %d", reply, err, code)
	}
	return reply
}

// arrived returns the server's messages, and fails unless there are n.
func (r *rig) arrived(n int) []smtptest.Message {
	r.t.Helper()
	all := r.up.Messages()
	if len(all) != n {
		r.t.Fatalf("the server has %d messages, want %d", len(all), n)
	}
	return all
}

// fieldsAbove returns what precedes a message in what a server has got. It fails if the message has changed.
func fieldsAbove(t *testing.T, got []byte, message string) string {
	t.Helper()
	fields, ok := strings.CutSuffix(string(got), message)
	if !ok || strings.Contains(fields, "\r\n\r\n") {
		t.Fatalf("%d octets have become %d: %.900q", len(message), len(got), got)
	}
	return fields
}

package spool

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// A rig is a mail server with a spool for y.test, on loopback. Nothing drains before run is called.
type rig struct {
	*testing.T
	spool  *Spool
	server *stream.Server
	addr   string
	store  *storetest.Faulty
	up     *smtptest.Server
	kill   func()                                                 // ends up
	down   atomic.Bool                                            // up cuts all connections
	hook   atomic.Pointer[func(smtptest.Command) smtptest.Answer] // otherwise

	mu      sync.Mutex // guards records
	records []*stream.Record
}

func startRig(t *testing.T, change func(*policy.Route)) *rig {
	return startRigWith(t, policy.Settings{Aliases: map[string]string{"head@y.test": "listed@y.test"}}, change)
}

// startRigWith adds the routes to some settings.
func startRigWith(t *testing.T, settings policy.Settings, change func(*policy.Route)) *rig {
	t.Parallel()
	r := &rig{T: t, store: storetest.NewFaulty("a")}
	r.up = &smtptest.Server{Extensions: []string{"PIPELINING", "8BITMIME", "DSN", "CHUNKING"}, Hook: func(c smtptest.Command) smtptest.Answer {
		if hook := r.hook.Load(); hook != nil && !r.down.Load() {
			return (*hook)(c)
		}
		return smtptest.Answer{Cut: r.down.Load()}
	}}
	if err := r.up.Start(); err != nil {
		t.Fatal(err)
	}
	r.kill = sync.OnceFunc(r.up.Close)
	t.Cleanup(r.kill)
	servers := []policy.Server{{Address: r.up.Addr()}}
	routes := []policy.Route{
		{Domains: []string{"y.test"}, Servers: servers, TLS: policy.TLSNone, Spool: &policy.Spool{Keep: day}},
		{Name: "out", Servers: servers, TLS: policy.TLSNone},
	}
	if change != nil {
		change(&routes[0])
	}
	settings.Routes = routes
	setup := stream.Setup{
		Hostname: "mx.test", Policy: must(policy.New(settings)),
		Wrap: func(p *stream.Parcel, server stream.Destination) stream.Destination { return r.spool.Wrap(p, server) },
	}.WithDefaults()
	pod := cluster.New(cluster.Config{})
	r.server = &stream.Server{Notes: pod, Setup: func() *stream.Setup { return setup }, Record: func(rec *stream.Record) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.records = append(r.records, rec)
	}}
	v := must(vault.New(vault.Options{Stores: store.NewSet(r.store), Settings: vault.Settings{Keys: []string{must(vault.NewKey())}}}))
	courier := &vaultmail.Courier{Vault: v, Send: r.server.Send, Policy: func() *policy.Snapshot { return setup.Policy }}
	r.spool = New(Config{
		Vault: v, Pods: pod, Setup: r.server.Setup, Ready: func() bool { return true },
		Drain: courier.Drain, Reach: r.server.Reach, Send: r.server.Send,
		Listed: func(_ string, to wire.Path) bool { return to.Local() == "listed" },
	})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	r.addr = l.Addr().String()
	var serving sync.WaitGroup
	serving.Go(func() { _ = r.server.Serve(&stream.Listener{Listener: l}) })
	t.Cleanup(func() {
		_ = r.server.Shutdown(t.Context())
		serving.Wait()
		v.Close(t.Context())
	})
	return r
}

func (r *rig) run() {
	var running sync.WaitGroup
	running.Go(func() { r.spool.Run(r.Context()) })
	r.Cleanup(running.Wait)
}

// reply has the server give a reply to commands that begin like this. Without one it works as usual.
func (r *rig) reply(command, reply string) {
	hook := func(c smtptest.Command) smtptest.Answer {
		if strings.HasPrefix(c.Verb, command) {
			return smtptest.Answer{Reply: reply}
		}
		return smtptest.Answer{}
	}
	r.hook.Store(&hook)
}

const (
	letter      = "Subject: s\r\n\r\n.dot\r\n"
	spooled     = "250 2.0.0 Spooled"
	unreachable = "451 4.4.1"
)

func (r *rig) begin() *smtptest.Client {
	c := smtptest.Dial(r, r.addr)
	c.Hello()
	c.Do("MAIL FROM:<a@x.test>")
	return c
}

// want sends a message to a mailbox of y.test, and checks the beginning of the last reply.
func (r *rig) want(begins, name string) {
	r.Helper()
	c := r.begin()
	defer c.Close()
	reply := c.Do("RCPT TO:<" + name + "@y.test>")
	if reply[0] == '2' {
		reply = c.Data(letter)
	}
	if !strings.HasPrefix(reply, begins) {
		r.Errorf("%s: %q, want %q", name, reply, begins)
	}
}

// waiting returns the recipients of the entries that have this content.
func (r *rig) waiting(content string) (to []string) {
	v := r.spool.Vault
	for _, e := range must(v.List(r.Context(), vault.Query{Shelf: vault.Waiting, Scope: vault.OfAll()})).Entries {
		if strings.HasSuffix(string(must(io.ReadAll(must(v.Open(r.Context(), e))))), "\r\n"+content) {
			to = append(to, e.Card.Envelope.To)
		}
	}
	slices.Sort(to)
	return to
}

func TestMailWaitsOnlyForKnownRecipients(t *testing.T) {
	r := startRig(t, nil)
	for _, name := range []string{"ann", "left", "exim", "back", "picky", "exchange"} {
		r.want("250 ", name)
	}
	for _, c := range [][3]string{
		{"left", "RCPT", "550 5.1.1 unknown"},
		{"exim", "RCPT", "550 Unrouteable address"},
		{"back", "RCPT", "550 5.1.1 unknown"},
		{"back", ".", "250 2.0.0 ok"},
		{"picky", "RCPT", "553 5.1.8 Sender address rejected"},
		{"picky", "RCPT", "550 5.7.1 not from you"},
		{"picky", "MAIL", "550 go away"},
		{"picky", "RCPT", "550 your address is listed"},
		{"picky", ".", "550 spam"},
		{"picky", ".", "452 4.3.1 disk full"},
		{"picky", "RCPT", "451 4.4.1 Recipient's server not reachable"}, // its own words, not ours
		{"exchange", ".", "550 5.1.10 not found"},
		{"guess", ".", "554 5.7.1 no"},
	} {
		r.reply(c[1], c[2])
		r.want(c[2][:4], c[0])
	}
	r.down.Store(true) // sessions are kept, and fail at their next command
	for _, name := range []string{"ann", "Ann", "back", "picky", "listed", "ann+shop", "listed+shop"} {
		r.want(spooled, name)
	}
	for _, name := range []string{"left", "exim", "exchange", "guess", "new", "left+shop"} {
		r.want(unreachable, name)
	}
	if got := r.waiting(letter); len(got) != 7 {
		t.Errorf("mail waits for %q", got)
	}
	if known := r.spool.recipients.areKnown("other", []wire.Rcpt{{To: wire.PathOf("ann", "y.test")}}); known[0] {
		t.Error("the recipient is known to the domain's next tenant")
	}
	if reply := r.server.Deliver(t.Context(), policy.Mailbox{}, policy.Mailbox{Local: "ann", Domain: "y.test"}, []byte(letter)); reply.Enhanced != "4.4.1" {
		t.Errorf("our own mail: %v", reply)
	}
	r.store.Set(storetest.Full)
	r.want("451 4.3.0", "ann")
}

func TestCardHasTheAliasThatWasNamed(t *testing.T) {
	r := startRig(t, nil)
	r.down.Store(true)
	r.want(spooled, "head")
	all := must(r.spool.Vault.List(t.Context(), vault.Query{Shelf: vault.Waiting, Scope: vault.OfAll()})).Entries
	if len(all) != 1 || all[0].Card.Envelope.To != "listed@y.test" || givenIn(&all[0].Card) != "head@y.test" {
		t.Errorf("%+v", all)
	}
}

func TestMailStaysWithItsSenderAtFirst(t *testing.T) {
	r := startRig(t, func(rt *policy.Route) { rt.Spool.After = time.Hour })
	r.down.Store(true)
	r.want(unreachable, "listed")
	if down := r.spool.Status().Down; len(down) != 1 || down[0].Spooling {
		t.Errorf("%+v", down)
	}
}

func TestFaultyTLSIsNoOutage(t *testing.T) {
	r := startRig(t, func(rt *policy.Route) { rt.TLS = policy.TLSVerify })
	r.want("451 4.7.5", "listed")
	if err := r.server.Reach(t.Context(), r.server.Setup().Policy.Route("y.test"), ""); wire.ReplyFor(err) != wire.ReplyInsecure {
		t.Error(err)
	}
}

func TestServerDiesInATransaction(t *testing.T) {
	large := letter + strings.Repeat(".123456789\r\n", 50_000)
	for _, c := range []struct {
		name, content string
		before, after []string // recipients before and after its death
		bdat          bool
		reply         string
		waits         int
	}{
		{"before DATA", letter, []string{"ann", "listed"}, nil, false, spooled, 2},
		{"before a large message", large, []string{"ann"}, nil, false, spooled, 1},
		{"before BDAT", letter, []string{"ann"}, nil, true, spooled, 1},
		{"before large BDAT", large, []string{"ann"}, nil, true, spooled, 1},
		{"between RCPTs", letter, []string{"ann"}, []string{"new", "listed"}, false, spooled, 2},
		{"with a stranger accepted", letter, []string{"ann", "new"}, nil, false, unreachable, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := startRig(t, nil)
			r.want("250 ", "ann")
			client := r.begin()
			for i, name := range slices.Concat(c.before, c.after) {
				if i == len(c.before) {
					r.kill()
				}
				client.Do("RCPT TO:<" + name + "@y.test>")
			}
			r.kill()
			var reply string
			if c.bdat {
				client.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(c.content), c.content))
				reply = client.Reply()
			} else {
				reply = client.Data(c.content)
			}
			if got := r.waiting(c.content); !strings.HasPrefix(reply, c.reply) || len(got) != c.waits {
				t.Errorf("%q; mail waits for %q", reply, got)
			}
		})
	}
}

// The server may have the message, so a copy on the shelf could be a second one.
func TestUncertainMailIsNotSpooled(t *testing.T) {
	r := startRig(t, nil)
	hook := func(c smtptest.Command) smtptest.Answer {
		r.down.Store(c.Verb == ".")
		return smtptest.Answer{Cut: c.Verb == "."}
	}
	r.hook.Store(&hook)
	if r.want("451 4.4.2", "listed"); r.waiting(letter) != nil {
		t.Error("it waits")
	}
}

func TestMailIsDrainedWhateverTheBreakerSays(t *testing.T) {
	r := startRig(t, nil)
	r.down.Store(true)
	for range 6 {
		r.want(spooled, "listed")
	}
	r.down.Store(false)
	if err := r.server.Reach(t.Context(), r.server.Setup().Policy.Route("y.test"), ""); err != nil {
		t.Fatal(err)
	}
	if r.want("250 ", "listed"); len(r.up.Messages()) != 1 {
		t.Error("new mail does not go straight to the server")
	}
	r.run()
	smtptest.Await(t, smtptest.Patience, "a record of each delivery with the id of its arrival", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		var came, went []string
		for _, rec := range r.records {
			if rec.Verdict == stream.Spooled {
				came = append(came, rec.ID)
			} else if rec.Verdict == stream.Delivered && len(rec.Findings) == 1 && rec.Findings[0].Rule == stream.RuleWaited {
				went = append(went, rec.Findings[0].Detail)
			}
		}
		slices.Sort(came)
		slices.Sort(went)
		return len(came) == 6 && slices.Equal(came, went)
	})
	if n := len(r.up.Messages()); n != 7 {
		t.Errorf("%d messages", n)
	}
}

func TestOwnMailByANamedRoute(t *testing.T) {
	r := startRig(t, nil)
	for route, code := range map[string]int{"out": 250, "": 550, "removed": 550} {
		m := stream.Sending{Mail: wire.Mail{Size: -1}, To: []wire.Rcpt{{To: wire.PathOf("a", "x.test")}}, Route: route, Content: strings.NewReader(letter)}
		if got := must(r.server.Send(context.Background(), m)); got[0].Code != code {
			t.Errorf("by %q: %v", route, got)
		}
	}
}

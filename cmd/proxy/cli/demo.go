package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"sluice"
	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
	"sluice/cmd/proxy/demo"
	"sluice/config"
	"sluice/config/settings"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/filter/literal"
	"sluice/mail/dkim/signing"
	"sluice/mail/dns"
	"sluice/quarantine"
	"sluice/quarantine/vault"
)

type demoCommand struct {
	Once   bool   `help:"Exit after printing the results. The exit code is 1 if a result was not the expected one."`
	Listen string `help:"Where Sluice listens; another port is taken if this one is in use." default:"127.0.0.1:2525"`
}

// demoConfig is the demo's configuration. Its servers are in this process (package demo). At the
// second listener a PROXY header gives the sender's address. startDemoProxy adds what would need files.
const demoConfig = `
hostname: sluice.test
listeners:
  - address: "%s"
  - address: "%s"
    name: far
    proxy_protocol: {trusted: ["127.0.0.1"]}
  - {address: "%s", name: out, relay: true}
admin: {address: "%s", users: [root]}
dns: {servers: ["%s"]}
dns_lists:
  - {name: demo, zone: listed.test, ask: [ip], codes: {"127.0.0.2": 15, "127.0.0.10": 4}}
thresholds: {tag: 6, quarantine: 9, reject: 15}
quarantine: vault
rules: {auth.suspect: {action: quarantine}}
tracking: {subjects: true}
reports: {keep: 7d}
subject_mark: ""
learned: {keep: false}
outgoing: {rules: {outgoing.sender: {action: reject}}}
mailboxes:
  ann@example.test: {copies: true, thresholds: {tag: 3, quarantine: 4}}
  demo@example.test: {thresholds: {quarantine: 0}, greylist: {mode: doubt, delay: 1s}}
  sales@example.test: {greylist: doubt}
routes:
  - domains: ["example.test"]
    servers: [{address: "%s"}]
    tls: none
  - domains: ["dies.test"]
    servers: [{address: "%s"}]
    tls: none
  - domains: ["rests.test"]
    servers: [{address: "%s"}]
    tls: none
    spool: {after: 0s, bounce: example.test}
relay:
  clients: [{name: mail-server, networks: ["127.0.0.1"]}]
  routes: [{domains: ["*"], servers: [{address: "%s"}], tls: none}]
console: {secret: "%s"}
vault: {key: %q}
llm: {url: %q, model: %q}
stores: [{name: memory, url: "file:///nowhere"}]
`

// demoStoreURL stands for a store in memory, with room for demoRoom octets. check-config refuses it, so only
// the demo can have one.
const (
	demoStoreURL = "in this process"
	demoRoom     = 256 << 20
)

// demoReady limits how long the proxy may take to start: 10 s. An idle machine needs milliseconds.
const demoReady = 10 * time.Second

// demoLogDelay lets the log lines of the demo's own messages pass unseen: 200 ms, twice the log's longest pause.
const demoLogDelay = 200 * time.Millisecond

// Run starts Sluice in front of mail servers in memory, sends messages, prints their outcomes, and serves
// until it is interrupted.
func (c *demoCommand) Run(a *app) error {
	ctx, stop := signal.NotifyContext(a.ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if c.Listen == "" { // package net would take it for every address
		return errors.New("--listen: want host:port")
	}
	wanted, err := net.ResolveTCPAddr("tcp", c.Listen)
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	good, err := demo.StartServer(false)
	if err != nil {
		return err
	}
	defer good.Close()
	dying, err := demo.StartServer(true)
	if err != nil {
		return err
	}
	defer dying.Close()
	resting, err := demo.StartServer(false)
	if err != nil {
		return err
	}
	defer resting.Close()
	signingKey, vaultKey, err := makeDemoKeys()
	if err != nil {
		return err
	}
	names, err := demo.StartDNS(signingKey)
	if err != nil {
		return err
	}
	defer names.Close()
	model, err := demo.StartModel()
	if err != nil {
		return err
	}
	defer model.Close()

	console := "127.0.0.1:8025"
	if c.Once {
		console = "127.0.0.1:0" // nobody will open it, and several demos may run
	}
	sockets, err := openDemoSockets(ctx, wanted.String(), console)
	if err != nil {
		return err
	}
	listen, admin, far, relay := sockets[0].Address, sockets[1].Address, sockets[2].Address, sockets[3].Address
	conf := fmt.Sprintf(demoConfig, listen, far, relay, admin, names.Addr, good.Addr, dying.Addr, resting.Addr, good.Addr,
		rand.Text()+rand.Text(), vaultKey, model.URL, demo.ModelName)
	log, clock := &lateLog{out: a.stdout}, new(demo.Clock)
	options := daemon.Options{Log: log, Version: a.build().Version, Sockets: sockets, Inbox: good.ServeInbox, Now: clock.Now, Backdate: true}
	p, ended, err := startDemoProxy(ctx, conf, signingKey, options)
	if err != nil {
		return err
	}
	if err := awaitGreeting(ctx, listen); err != nil {
		return err
	}

	fmt.Fprintf(a.stdout, "Sluice listens on %s, in front of a mail server in this process. Nothing is stored on a disk.\n\n", listen)
	latency, err := demo.MeasureLatency(listen, good) // first, so that the console shows the others on top
	if err != nil {
		return err
	}
	surprises := demo.Play(a.stdout, listen, far, admin, good, dying)
	fmt.Fprint(a.stdout, "\n", latency, "\n\n")
	stage := demo.Stage{Ctx: ctx, Near: listen, Far: far, Relay: relay, Admin: admin, Good: good, Resting: resting, Key: signingKey}
	surprises += stage.Play(a.stdout)
	if c.Once {
		stop()
		<-ended
		if surprises > 0 {
			fmt.Fprintf(a.stdout, "\n%d of these results were not expected.\n", surprises)
			return exitCode(ExitFailed)
		}
		return nil
	}
	sent, err := stage.SendDay(clock)
	if err != nil {
		return err
	}
	if err := askForRelease(ctx, p.Quarantine(), "emma@example.test"); err != nil {
		return err
	}
	// Its store is meant to be new.
	if _, err := (&adminFlags{Admin: admin}).ask(a, http.MethodPost, "/-/confirm", url.Values{"what": {"stores"}}, nil); err != nil {
		return err
	}
	stage.AwaitAllClear()
	link, err := p.Console().SignInLink("operator", "")
	if err != nil {
		return err
	}
	if err := p.Quarantine().SendNow(ctx, demo.Ann); err != nil {
		return err
	}
	time.Sleep(demoLogDelay)
	fmt.Fprintf(a.stdout, demoMore, sent, link, admin, admin, admin, listen, listen, literal.GTUBE(), admin)
	log.open.Store(true)
	return <-ended
}

// demoMore names no command of Sluice, because who starts the demo by "go run" has none installed.
const demoMore = `
Sluice has also judged %d made-up messages to a small firm. Its clock began 25 hours ago and ran fast, so they fill a day.

Open these in a browser:

  %s?view=review
    the console, at To review: borderline mail and Emma's request, for you to decide. You are the operator
  http://%s/demo/inbox
    Ann's inbox: her digest lists a quarantined message, which she can release
  http://%s/mail?q=llm.fraud
    the scam that a language model has tagged. The demo's model is a script that knows this one text
  http://%s/mail?q=revised+working+hours
    phishing that got through. Open one message, and press "Who else got this?"

Send more, and watch its log line here:

  swaks --server %s --to demo@example.test
  swaks --server %s --to demo@example.test --body '%s'
  curl http://%s/metrics

Ctrl-C ends the demo.

`

// askForRelease asks staff, as a mailbox's user, for the messages that only they may release.
func askForRelease(ctx context.Context, desk *quarantine.Desk, mailbox string) error {
	held, _, err := desk.List(ctx, quarantine.Query{Owners: []string{mailbox}})
	for _, h := range held {
		if h.ByRule && err == nil {
			_, err = desk.Decide(ctx, quarantine.Person{Name: mailbox}, mailbox, h.ID, settings.Ask, quarantine.Options{})
		}
	}
	return err
}

// makeDemoKeys returns new keys for DKIM and for the vault.
func makeDemoKeys() (*signing.Key, string, error) {
	file, err := signing.MakeKey(signing.RSA)
	if err != nil {
		return nil, "", err
	}
	signingKey, err := signing.ParseKey("example.test", "demo", file)
	if err != nil {
		return nil, "", err
	}
	vaultKey, err := vault.NewKey()
	return signingKey, strings.TrimSpace(vaultKey), err
}

// startDemoProxy starts the proxy like "sluice run". The channel gets the error that ends the proxy.
func startDemoProxy(ctx context.Context, conf string, key *signing.Key, o daemon.Options) (*daemon.Proxy, <-chan error, error) {
	src := config.Source{File: "-", Stdin: strings.NewReader(conf)}
	loaded, err := load(src)
	if err != nil {
		return nil, nil, err
	}
	loaded.Stores[0].URL = demoStoreURL
	loaded.Relay.DKIM = []config.SigningKey{{}}
	loaded.Keyring = signing.NewKeyring([]*signing.Key{key}, loaded.Policy.HolderOf, func() signing.Resolver { return dns.New(loaded.DNSSettings()) })
	o.Source, o.Manual = src, sluice.Manual
	o.OpenStore = func(c *config.Store) (store.Store, error) { return memstore.New(c.Name, demoRoom), nil }
	p, err := daemon.New(ctx, loaded, o)
	if err != nil {
		return nil, nil, err
	}
	ended := make(chan error, 1)
	go func() {
		err := p.Serve(ctx)
		p.Close()
		ended <- err
	}()
	return p, ended, nil
}

// awaitGreeting waits for the proxy's greeting.
func awaitGreeting(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, demoReady)
	defer cancel()
	for {
		var d net.Dialer
		c, err := d.DialContext(ctx, "tcp", addr)
		if err == nil {
			_ = c.SetReadDeadline(time.Now().Add(demoReady))
			_, err = io.ReadFull(c, make([]byte, len("220")))
			c.Close()
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// openDemoSockets returns the sockets for mail, the console, and the listeners far and out, in this order. One whose port
// is in use gets another. They stay open for the proxy, since the kernel may give away a closed port at once.
func openDemoSockets(ctx context.Context, mail, console string) (sockets []*process.Socket, err error) {
	for _, wanted := range []process.Socket{
		{Name: "smtp", Address: mail},
		{Name: assemble.AdminSocket, Address: console},
		{Name: "far", Address: "127.0.0.1:0"},
		{Name: "out", Address: "127.0.0.1:0"},
	} {
		s, err := process.Listen(ctx, wanted.Name, wanted.Address)
		if errors.Is(err, syscall.EADDRINUSE) {
			host, _, _ := net.SplitHostPort(wanted.Address)
			s, err = process.Listen(ctx, wanted.Name, net.JoinHostPort(host, "0"))
		}
		if err != nil {
			process.CloseSockets(sockets)
			return nil, err
		}
		s.Address = s.Addr().String()
		sockets = append(sockets, s)
	}
	return sockets, nil
}

// A lateLog drops log lines until it is open, because the table already shows the demo's messages.
type lateLog struct {
	out  io.Writer
	open atomic.Bool
}

func (g *lateLog) Write(p []byte) (int, error) {
	if !g.open.Load() {
		return len(p), nil
	}
	return g.out.Write(p)
}

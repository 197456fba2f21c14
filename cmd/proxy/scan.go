package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime/debug"
	"slices"
	"strings"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/dns"
	"sluice/filter"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// Exit codes of scan, by severity.
const (
	exitAside    = 3 // diverted or quarantined
	exitDeferred = 4
	exitRefused  = 5 // or discarded
)

type scanCommand struct {
	Files   []string `arg:"" name:"file" help:"Messages (.eml, .msg, .emlx), mbox files, or folders and archives of them; - is standard input."`
	JSON    bool     `help:"Print a JSON object for each message."`
	Explain bool     `help:"Explain each rule, and print the thresholds."`
	Quiet   bool     `help:"Print only the disposition of each message."`
	Online  bool     `help:"Ask the DNS: for DKIM and DMARC, and with --ip for SPF and the sender's host name. Otherwise it is never asked."`
	IP      string   `name:"ip" help:"Address that the message came from." placeholder:"ADDR"`
	Helo    string   `help:"Name that the sender gave. Unset: its address in brackets." placeholder:"NAME"`
	From    string   `help:"Reverse-path; <> is the null sender." placeholder:"MAILBOX"`
	Rcpt    []string `help:"Recipient whose settings apply. Can be given several times: the severest disposition counts." placeholder:"MAILBOX"`
	Config  string   `help:"Configuration file. Without it, all built-in modules run with their defaults." placeholder:"FILE"`
	configFlags
}

// Help is printed below the flags.
func (*scanCommand) Help() string {
	return "Exit code: 0 delivered or tagged, 3 diverted or quarantined, 4 deferred, 5 refused or discarded;\n" +
		"of several messages or recipients the highest. 1: something could not be read. 64: wrong usage."
}

// scanConfig is the configuration if no file is given. The route is never used.
const scanConfig = `
hostname: scan.invalid
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: ["*"], servers: [{address: "127.0.0.1:25"}], tls: none}]
`

// Run judges messages like "sluice run", but delivers nothing and changes nothing.
func (c *scanCommand) Run(a *app) error {
	// A scan keeps so little in memory that Go would spend a tenth of the time on collecting garbage.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	s := &mailScanner{ctx: a.ctx, online: c.Online}
	if err := c.sender(s); err != nil {
		fmt.Fprintf(a.stderr, "sluice: %v\n", err)
		return exitCode(exitUsage)
	}
	src := c.source(a, c.Config)
	if c.Config == "" {
		src.File, src.Stdin = "-", strings.NewReader(scanConfig)
	}
	conf, found := load(src)
	if errs, _ := found.Split(); len(errs) > 0 {
		return errs
	}
	conf.Connection = config.Connection{} // files are not limited in rate
	conf.shared = assemble.Shared{Delivered: true, Stderr: a.stderr}
	if c.Online {
		conf.shared.Resolver = dns.New(conf.dnsSettings())
		defer conf.shared.Resolver.Close()
	}
	if len(conf.Fingerprint.Feeds) > 0 {
		known, err := conf.newCampaigns(fingerprint.Seed{}, nil)
		if err != nil {
			return err
		}
		if err := known.follow(a.ctx, conf); err != nil {
			return err
		}
		conf.shared.Catalogue = known.catalogue()
	}
	s.policy = conf.Policy
	if err := c.recipients(s); err != nil {
		return err
	}
	if err := s.build(conf); err != nil {
		return err
	}
	defer conf.built.Stop()
	r := a.newMailReader("scan", int(conf.Limits.MaxMessage))
	out := bufio.NewWriter(erasingWriter{&r.progress, a.stdout})
	r.flush = out.Flush
	worst := exitDone
	err := r.read(c.Files, func(name string, content []byte) {
		result := s.scan(name, content)
		worst = max(worst, result.exitCode())
		result.print(out, c)
	})
	if err := errors.Join(explainLimit(err), out.Flush(), s.close()); err != nil {
		return err
	}
	if worst != exitDone {
		return exitCode(worst)
	}
	return nil
}

// sender sets the session, the sender and the recipients of s from the flags.
func (c *scanCommand) sender(s *mailScanner) error {
	if c.IP != "" {
		ip, err := netip.ParseAddr(c.IP)
		if err != nil {
			return fmt.Errorf("--ip: %q is no address", c.IP)
		}
		s.session.Peer = netip.AddrPortFrom(ip.Unmap(), 0)
		s.session.Helo = "[" + c.IP + "]" // no rule objects to it
	}
	s.session.Helo = cmp.Or(c.Helo, s.session.Helo)
	if c.From != "" && c.From != "<>" {
		from, err := wire.ParsePath(c.From)
		if err != nil {
			return errors.New("--from: not a mailbox")
		}
		s.from = from
	}
	for _, text := range c.Rcpt {
		to, err := wire.ParsePath(text)
		if err != nil || to.IsNull() {
			return fmt.Errorf("--rcpt: %q is no mailbox", text)
		}
		s.to = append(s.to, to)
	}
	return nil
}

// A mailScanner judges messages, one after the other.
type mailScanner struct {
	ctx     context.Context
	online  bool // the DNS may be asked
	chain   *filter.Chain
	parts   *partsModule
	rules   assemble.Rules
	policy  *policy.Snapshot
	setup   stream.Setup
	session filter.Session
	from    wire.Path
	to      []wire.Path
	classes []*scanClass
}

// build makes the modules and the settings for all messages.
func (s *mailScanner) build(conf *loaded) error {
	s.parts = &partsModule{}
	conf.shared.Extra = []filter.Entry{{Module: s.parts}}
	if err := conf.buildChains(s.ctx); err != nil {
		return err
	}
	s.chain, s.rules = conf.built.Incoming.Chain, conf.KnownRules
	s.setup = *setup(conf, conf.Policy, s.chain)
	if len(s.classes) == 0 {
		s.classes = []*scanClass{{}}
	}
	return nil
}

// close waits until the modules have finished.
func (s *mailScanner) close() error {
	s.chain.Retire()
	return s.chain.Wait(s.ctx)
}

// A scanClass has recipients to whom the same settings apply.
type scanClass struct {
	route  *policy.Route // nil: no recipient was named
	scope  *policy.Scope // nil: likewise; the top level's settings apply
	domain string
	paths  []wire.Path
}

// tenant returns the recipients' tenant, or "".
func (c *scanClass) tenant() string {
	switch {
	case c.scope != nil && c.scope.Tenant != "":
		return c.scope.Tenant
	case c.route != nil:
		return c.route.Tenant
	}
	return ""
}

// recipients sorts the recipients into classes.
func (c *scanCommand) recipients(s *mailScanner) error {
	for i, to := range s.to {
		box := mailboxOf(to)
		if as, is := s.policy.Alias(box); is {
			box = as
		}
		route, scope := s.policy.Route(box.Domain), s.policy.Scope(mailboxOf(to))
		if routes := s.policy.Routes(); to.IsPostmaster() && len(routes) > 0 {
			route = routes[0]
		}
		if route == nil {
			return fmt.Errorf("--rcpt: no route takes %q, it would be refused: 550 5.7.1 Relay denied", c.Rcpt[i])
		}
		at := slices.IndexFunc(s.classes, func(c *scanClass) bool { return c.route == route && c.scope == scope && c.domain == box.Domain })
		if at < 0 {
			at, s.classes = len(s.classes), append(s.classes, &scanClass{route: route, scope: scope, domain: box.Domain})
		}
		s.classes[at].paths = append(s.classes[at].paths, wire.PathOf(box.Local, box.Domain))
	}
	return nil
}

func mailboxOf(p wire.Path) policy.Mailbox {
	return policy.Mailbox{Local: p.Local(), Domain: p.Domain()}
}

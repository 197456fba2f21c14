package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/process"
	"sluice/config"
	"sluice/console"
	"sluice/dns"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/fingerprint"
	"sluice/internal/filter/abuse"
	"sluice/internal/filter/learning"
	"sluice/internal/filter/plugin"
	"sluice/internal/store/storewatch"
	"sluice/internal/tenant/directory"
	"sluice/internal/tenant/oidc"
	"sluice/maillog"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/reports"
	"sluice/settings"
	"sluice/store"
	"sluice/store/seal"
	"sluice/stream"
	"sluice/stream/unpack"
	"sluice/stream/upstream"
	"sluice/stream/wire"
	"sluice/tracking"
)

type runCommand struct {
	Config string `required:"" help:"Configuration file." placeholder:"FILE"`
	configFlags
}

// Run serves until a signal ends it.
func (c *runCommand) Run(a *app) error {
	signals := early()
	src := c.source(a, c.Config)
	conf, found := load(src)
	errs, warnings := found.Split()
	if len(errs) > 0 {
		fmt.Fprintln(a.stderr, anonymous(errs)) // a service manager logs it
		return exitCode(exitFailed)
	}
	p, err := newProgram(a, src, conf)
	if err != nil {
		return err
	}
	defer p.lines.Close(flushWait)
	p.logWarnings(warnings)
	p.logWideRights(conf)
	p.signals = signals
	return p.serve(a.ctx)
}

// A mailServer is a *stream.Server, or a replacement in tests.
type mailServer interface {
	Serve(*stream.Listener) error
	StopAccepting()
	Shutdown(context.Context) error
	Sessions() int
	Reloaded()
	Deliver(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply
	Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox) wire.Reply
	Servers() []upstream.ServerState
	SendersHidden() bool
}

// newServer returns the mail server. Tests replace it.
var newServer = func(p *program) mailServer {
	return &stream.Server{
		Setup:  func() *stream.Setup { return p.state.Load().setup },
		DNS:    p.dns,
		Notes:  p.pod,
		Record: p.record,
		Log:    p.log,
	}
}

// A program is one running proxy.
type program struct {
	source  config.Source
	log     *slog.Logger
	lines   *maillog.Ring
	records *maillog.Recorder
	counts  counts
	server  mailServer
	sockets []*process.Socket
	from    process.Inheritance
	signals chan os.Signal                  // nil: serve makes it
	tls     map[string]*process.ListenerTLS // by listener's name

	pod         *pod                        // data of the cluster
	lists       *policy.LiveLists           // entries made by "sluice list"
	listing     sync.Mutex                  // held while lists are renewed
	listed      atomic.Pointer[[]listEntry] // the last reading of the entries that has worked
	campaigns   *campaigns                  // nil: fingerprint.memory is 0
	desk        *reports.Desk               // takes reports; nil if campaigns is
	learner     *learning.Learner           // of the learned score
	keeper      *keeper                     // of reports, lists and tables
	guard       *abuse.Guard                // counts outgoing mail
	dns         *dns.Resolver               // for everything
	outcomes    *maillog.Tracker            // records this pod's transactions
	mail        *tracking.Log               // finds those of all pods
	book        *settings.Book              // what people changed
	held        *quarantine.Desk            // held mail
	follower    *directory.Follower         // reads directories
	console     *console.Console
	index       siteIndex           // of the console's tenants
	stores      store.Set           // has none unless the operator names some
	issuers     *oidc.Issuers       // for single sign-on
	watched     []*storewatch.Store // the same stores
	shelving    *shelving           // nil: there is no vault
	keys        seal.Keys           // of links and stores
	command     console.Token       // of commands on this host
	inbox       http.HandlerFunc    // of the demo; else nil
	consoleURL  string              // empty: the console is not served
	plugins     plugin.Host         // runs other people's modules
	traffic     traffic
	counting    counting
	began       time.Time
	unpacking   *unpack.Memory // for unpacking all messages
	state       atomic.Pointer[state]
	changing    sync.Mutex                 // held while state is replaced
	marks       map[string]config.FileMark // guarded by changing
	reloadOK    atomic.Bool
	unready     atomic.Pointer[string] // why the process is not ready; nil: it is
	stopping    atomic.Bool
	descriptors uint64 // limit of file descriptors; 0: not known

	badCertificate atomic.Pointer[string] // why changed certificates are not in force; nil: they are
}

// A state is what a reload replaces.
type state struct {
	conf    *loaded
	setup   *stream.Setup
	engines *antivirus.Module // nil: none

	secondScan *filter.Chain // of mail that leaves the vault; nil: none
}

// newProgram makes a program that can serve. The log comes first, as other parts need it.
func newProgram(a *app, src config.Source, conf *loaded) (*program, error) {
	p := &program{source: src, began: time.Now(), lines: maillog.NewRing(a.stdout), tls: map[string]*process.ListenerTLS{}}
	p.unpacking, p.dns = unpack.NewMemory(conf.UnpackMemory()), dns.New(conf.DNSSettings())
	p.lists = conf.Settings.Live
	p.log = maillog.NewLogger(p.lines, conf.Log)
	process.QuietLibraries(p.log)
	p.notReady("starting")

	process.PaceCollector()
	if err := process.ForbidCores(); err != nil {
		p.log.Warn("cores are not forbidden", "error", err)
	}
	var err error
	if p.descriptors, err = process.RaiseDescriptors(); err != nil {
		p.log.Warn("descriptors not counted", "error", err)
	}
	if p.from, err = process.Inherit(); err != nil {
		return nil, err
	}
	var unclaimed []string
	if p.sockets, unclaimed, err = process.OpenSockets(a.ctx, conf.listSockets(), p.from.Sockets); err != nil {
		return nil, err
	}
	if len(unclaimed) > 0 {
		p.log.Warn("sockets that no listener claims", "names", unclaimed)
	}
	for _, c := range conf.Listeners {
		p.tls[c.Name] = process.NewListenerTLS()
	}
	if conf.Console.TLS.Cert != "" {
		p.tls[assemble.ConsoleSocket] = process.NewListenerTLS()
	}
	p.pod = p.newPod(conf)
	key := conf.KeyOfPseudonyms(p.pod.Peer)
	p.records = maillog.New(p.lines, conf.Log, key[:])
	seed := p.pod.Key(seedPurpose)
	if p.campaigns, err = conf.newCampaigns(fingerprint.Seed(seed[:]), p.log); err != nil {
		return nil, err
	}
	if err := p.openPeople(conf); err != nil {
		return nil, err
	}
	p.openReports(conf)
	p.openGuard(conf)
	p.openLearner(conf)
	next, err := p.build(conf)
	if err != nil {
		return nil, err
	}
	p.use(next)
	p.reloadOK.Store(true)
	p.server = newServer(p)
	return p, nil
}

// build creates a state from a valid configuration. Call use to put it in force.
func (p *program) build(conf *loaded) (_ *state, err error) {
	conf.shared = assemble.Shared{
		Unpacking: p.unpacking, Resolver: p.dns, Log: p.log, Memory: p.pod, Catalogue: p.campaigns.catalogue(),
		Desk: p.desk, Learner: p.learner, Host: &p.plugins, VaultIncoming: p.shelving.entries(),
	}
	conf.shared.Written = p.newBook(conf)
	p.prepareRelay(conf)
	if err := conf.buildChains(context.Background()); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			conf.built.Stop()
		}
	}()
	p.logWarnings(conf.BuildWarnings)
	engines, modules := conf.built.Engines, conf.built.Incoming.Chain
	conf.relay.Chain = conf.built.Outgoing.Chain
	snapshot, err := p.policy(conf)
	if err != nil {
		return nil, err
	}
	second, err := p.shelving.secondScan(conf, engines)
	return &state{conf: conf, setup: p.shelving.join(setup(conf, snapshot, modules)), engines: engines, secondScan: second}, err
}

// serveCertificates replaces the certificates of all listeners.
func (p *program) serveCertificates(conf *loaded) {
	for i, c := range conf.Listeners {
		p.tls[c.Name].Set(conf.Certificates[i])
	}
	if own := p.tls[assemble.ConsoleSocket]; own != nil && conf.ConsoleCertificate != nil {
		own.Set([]tls.Certificate{*conf.ConsoleCertificate})
	}
	p.marks = conf.CertificateMarks()
	p.badCertificate.Store(nil)
}

// use puts a state in force. Running transactions keep the old one. The caller must hold changing; only
// newProgram need not.
func (p *program) use(next *state) {
	p.serveCertificates(next.conf)
	p.records.SetPrivacy(next.conf.Privacy)
	p.unpacking.SetLimit(next.conf.UnpackMemory())
	p.dns.Set(next.conf.DNSSettings())
	_ = p.campaigns.follow(context.Background(), next.conf) // the log has the error
	p.shelving.follow(next.conf)
	p.learner.Set(next.conf.learningSettings())
	p.followKeys(next.conf)
	limitMemory(next.conf, next.setup.Policy)
	p.warnDescriptors(next.conf.Limits.Sessions)
	var before, outgoing *filter.Chain
	if old := p.state.Load(); old != nil {
		before, outgoing = old.setup.Chain, old.setup.Relay.Chain
	}
	next.setup.Chain.Succeed(before)
	next.setup.Relay.Chain.Succeed(outgoing)
	p.state.Store(next)
	p.plugins.Use(next.conf.built.Plugins)
}

// warnDescriptors warns if there are too few file descriptors for limits.sessions, once for each value.
func (p *program) warnDescriptors(sessions int) {
	if old := p.state.Load(); old != nil && old.conf.Limits.Sessions == sessions {
		return
	}
	if need := process.DescriptorsFor(sessions); p.descriptors > 0 && need > p.descriptors {
		p.log.Warn("limits.sessions needs more file descriptors than there are",
			"sessions", sessions, "needed", need, "available", p.descriptors)
	}
}

// mailListeners returns the mail sockets with their listeners' settings.
func (p *program) mailListeners() []*stream.Listener {
	var out []*stream.Listener
	for _, c := range p.state.Load().conf.Listeners {
		for _, s := range p.sockets {
			if s.Name != c.Name {
				continue
			}
			l := &stream.Listener{
				Listener: s,
				Implicit: c.TLS.Implicit,
				Relay:    c.Relay,
				Proxy:    c.ProxyProtocol.Trusted,
			}
			if c.TLS.Offered() {
				l.TLS = p.tls[c.Name].Get
			}
			out = append(out, l)
		}
	}
	return out
}

// executable is the program for a hand-over. Its path is read at the start, since the file may be replaced later.
var executable, executableErr = os.Executable()

// setup returns the settings of package stream.
func setup(c *loaded, snapshot *policy.Snapshot, modules *filter.Chain) *stream.Setup {
	s := c.NewSetup(snapshot, modules)
	s.Local, s.Relay = c.reportMailbox(), c.relay
	return s.WithDefaults()
}

// Package daemon is the running proxy: its services, its signals and the admin address.
//
// New opens the sockets and then each service of the table in services.go, and puts the configuration in force. Serve
// joins the other pods, waits until all services are ready, and takes mail until it is stopped. The configuration in
// force is package site's: a service asks for it when it needs it, or follows it by its function apply.
package daemon

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/process"
	"sluice/cmd/proxy/internal/site"
	"sluice/config"
	"sluice/console"
	"sluice/dns"
	"sluice/internal/filter/abuse"
	"sluice/internal/filter/learning"
	"sluice/internal/filter/linklist"
	"sluice/internal/store/storemark"
	"sluice/maillog"
	"sluice/quarantine"
	"sluice/reports"
	"sluice/store"
	"sluice/store/seal"
	"sluice/tracking"
)

// Options are what a Proxy needs besides its configuration.
type Options struct {
	Source  config.Source // from which a reload reads
	Log     io.Writer
	Version string
	Signals chan os.Signal // from CatchSignals; nil: Serve catches them

	// Now is the machine's clock, as far as stored data depends on it. Nil means time.Now.
	Now func() time.Time

	// These are for the demo.
	OpenStore func(*config.Store) (store.Store, error) // nil: assemble.OpenStore
	Inbox     http.HandlerFunc                         // serves /demo/inbox
}

// A Proxy is one running proxy.
type Proxy struct {
	options  Options
	log      *slog.Logger
	lines    *maillog.Ring
	sockets  []*process.Socket
	from     process.Inheritance
	began    time.Time
	services []service // as the table has opened them

	// Services set these for each other.
	site         *site.Site
	dns          *dns.Resolver
	certificates certificates
	modules      modules
	pod          *pod
	recorder     recorder
	server       mailServer
	keys         seal.Keys        // of links and stores
	stores       store.Set        // has none unless the operator names some
	marks        *storemark.Set   // of those
	clock        *storemark.Clock // for all that expires
	campaigns    *campaigns       // nil: fingerprint.memory is 0
	linkLists    linklist.Set
	mail         *tracking.Log    // finds the transactions of all pods
	shelving     *shelving        // nil: there is no vault
	held         *quarantine.Desk // held mail
	console      *console.Console
	command      console.Token     // of commands on this host
	keeper       *keeper           // of reports, lists and tables
	desk         *reports.Desk     // takes reports; nil if campaigns is
	lists        *commandLists     // entries made by "sluice list"
	guard        *abuse.Guard      // counts outgoing mail
	learner      *learning.Learner // of the learned score

	reloading sync.Mutex // held while the file or the certificates are read again
	reloadOK  atomic.Bool
	serving   chan struct{}          // closed when the listeners accept
	unready   atomic.Pointer[string] // why the process is not ready; nil: it is
	stopping  atomic.Bool
}

// New makes a Proxy that can serve a valid configuration. The log comes first, as other parts need it.
func New(ctx context.Context, loaded *assemble.Loaded, o Options) (*Proxy, error) {
	conf := site.Config{Loaded: loaded}
	p := &Proxy{options: o, began: time.Now(), lines: maillog.NewRing(o.Log), serving: make(chan struct{})}
	p.log = maillog.NewLogger(p.lines, conf.Log)
	process.QuietLibraries(p.log)
	p.notReady("starting")

	process.PaceCollector()
	if err := process.ForbidCores(); err != nil {
		p.log.Warn("cores are not forbidden", "error", err)
	}
	var err error
	if p.from, err = process.Inherit(); err != nil {
		return nil, err
	}
	var unclaimed []string
	if p.sockets, unclaimed, err = process.OpenSockets(ctx, listSockets(conf), p.from.Sockets); err != nil {
		return nil, err
	}
	if len(unclaimed) > 0 {
		p.log.Warn("sockets that no listener claims", "names", unclaimed)
	}
	if err := p.openServices(conf); err != nil {
		return nil, err
	}
	if _, err := p.use(conf); err != nil {
		return nil, err
	}
	p.reloadOK.Store(true)
	return p, nil
}

// Close writes the queued lines of the log. Call it after Serve.
func (p *Proxy) Close() { p.lines.Close(flushWait) }

// Console returns the console.
func (p *Proxy) Console() *console.Console { return p.console }

// Quarantine returns the desk for held mail.
func (p *Proxy) Quarantine() *quarantine.Desk { return p.held }

// listSockets returns the sockets that all listeners, admin, the console and acme need.
func listSockets(l site.Config) []process.Socket {
	wanted := make([]process.Socket, 0, len(l.Listeners)+1)
	for _, c := range l.Listeners {
		wanted = append(wanted, process.Socket{Name: c.Name, Address: string(c.Address)})
	}
	if l.Admin.Address != "" {
		wanted = append(wanted, process.Socket{Name: assemble.AdminSocket, Address: string(l.Admin.Address)})
	}
	if l.Console.Address != "" {
		wanted = append(wanted, process.Socket{Name: assemble.ConsoleSocket, Address: string(l.Console.Address)})
	}
	if l.Order != nil {
		wanted = append(wanted, process.Socket{Name: assemble.ACMESocket, Address: string(l.ACME.Address)})
	}
	return wanted
}

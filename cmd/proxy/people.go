package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"strings"
	"sync"
	"time"

	"sluice/console"
	"sluice/maillog"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/store/seal"
	"sluice/stream"
	"sluice/stream/wire"
	"sluice/tracking"
)

// openPeople makes the parts that people use: tracking, settings, quarantine and console. runPeople starts their
// work in the background.
func (p *program) openPeople(conf *loaded) error {
	key := p.pod.Key("console")
	keys := seal.New(key[:])
	if len(conf.Console.Secret) > 0 {
		var secrets [][]byte
		for _, s := range conf.Console.Secret {
			secrets = append(secrets, []byte(s))
		}
		keys = seal.New(secrets...)
	}
	p.keys = keys
	if err := p.openStores(conf); err != nil {
		return err
	}
	if err := p.openVault(conf); err != nil {
		return err
	}
	p.openCounting()
	stores := p.stores.Stores()
	var archive *tracking.Archive // nil without stores
	if len(stores) > 0 {
		archive = &tracking.Archive{Stores: stores, Keys: keys, Log: p.log}
	}
	p.book = settings.Open(settings.Config{Stores: stores, Keys: keys, Pods: p.pod, Log: p.log, Changed: p.renewPolicy, TakesOver: p.from.TakesOver(), Reader: newKeyReader()})
	hash := p.pod.Key("tracking")
	ring := tracking.New(tracking.Config{
		Memory: int(conf.Tracking.Memory), Keep: conf.Tracking.Keep, Hashed: conf.Tracking.Addresses == "hashed",
		Key: hash[:], MoreKeys: moreAddressKeys(conf), Pod: p.pod.Name(),
	})
	p.outcomes = maillog.NewTracker(ring, conf.Tracking.Addresses == "hashed")
	p.mail = tracking.NewLog(ring, p.pod, archive)
	p.consoleURL, p.command = conf.ConsoleURL(), newCommandToken()
	p.openIssuers()
	site := site{p}
	p.mail.SetTenures(site.Tenure)
	p.held = quarantine.New(quarantine.Config{
		Site: site, Mail: p.mail, Records: p.book, Pods: p.pod, Stores: p.stores, Vault: p.deskVault(), Registers: conf.digestRegisters(), Keys: keys, Log: p.log,
		Deliver: func(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply {
			return p.server.Deliver(ctx, from, to, message)
		},
	})
	p.console = console.New(console.Config{
		Site: site, Mail: p.mail, Book: p.book, Desk: p.held, Keys: keys, URL: cmp.Or(p.consoleURL, "http://localhost"), Sender: conf.ConsoleSender(), Log: p.log,
		Deliver: func(ctx context.Context, to string, message []byte) bool {
			m, err := policy.ParseMailbox(to)
			return err == nil && p.server.Deliver(ctx, policy.Mailbox{}, m, message).Class() == 2
		},
		Operators:   func() []string { return folded(p.state.Load().conf.Console.Operators) },
		Tokens:      p.consoleTokens,
		Report:      p.consoleReporter(),
		Suspensions: guardSite{site},
	})
	p.pod.Handle(statusCall, p.answerStatus)
	p.openDirectories()
	return nil
}

func folded(texts []string) []string {
	out := make([]string, len(texts))
	for i, t := range texts {
		out[i] = strings.ToLower(t)
	}
	return out
}

func (p *program) consoleTokens() (all []console.Token) {
	for _, t := range p.state.Load().conf.Console.Tokens {
		all = append(all, console.Token{Name: t.Name, Token: string(t.Token), Role: t.Role, Tenant: t.Tenant})
	}
	return append(all, p.command)
}

// record implements stream.Server's Record.
func (p *program) record(r *stream.Record) {
	p.counts.add(r)
	p.records.Record(r)
	if r.ID != "" {
		p.traffic.add(r.Time)
		p.counting.mail.Record(r)
		p.outcomes.Record(r)
	}
}

// runPeople does the background work of settings, tracking and quarantine until ctx ends.
func (p *program) runPeople(ctx context.Context) {
	var running sync.WaitGroup
	for _, s := range p.watched {
		running.Go(func() { s.Run(ctx) })
	}
	running.Go(func() { p.book.Run(ctx) })
	running.Go(func() { p.mail.Run(ctx) })
	running.Go(func() { p.held.Run(ctx) })
	running.Go(func() { p.runCounting(ctx) })
	running.Go(func() { p.follower.Run(ctx) })
	running.Go(func() { p.shelving.run(ctx) })
	running.Go(func() { p.shelving.runSpool(ctx) })
	running.Wait()
	p.console.Close()
}

// policy returns the policy of the file with people's changes.
func (p *program) policy(conf *loaded) (*policy.Snapshot, error) {
	file := conf.Settings
	file.ReleaseWord, file.Live, file.Relay.Added = p.ReleaseWord, p.lists, p.addedClients(conf)
	p.book.SetOperators(p.operatorIn(conf))
	snapshot, err := p.book.PolicyFrom(file, conf.Policy)
	if err == nil {
		p.index.applied = conf.File
	}
	return snapshot, err
}

// ReleaseWord returns the word in X-Sluice-Released of a tenant's released mail: 16 hexadecimal digits that only the
// holder of the secret can know.
func (p *program) ReleaseWord(tenant string) string {
	sum := p.keys.Hash("released", tenant)
	return hex.EncodeToString(sum[:8])
}

// leaveWait is how long a stop may take to pass on records of transactions: 5 s, enough for 64 MiB.
const leaveWait = 5 * time.Second

// leaveOutcomes passes this pod's records of transactions to others.
func (p *program) leaveOutcomes() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if lost := p.mail.HandOver(ctx); lost > 0 {
		p.log.Info("forgotten with this process, as no other pod and no store has it", "messages", lost)
	}
}

// commandName is the author of changes by commands, as the list of changes shows it.
const commandName = "command"

// newCommandToken returns the token that requests from this host get for the console's API.
func newCommandToken() console.Token {
	return console.Token{Name: commandName, Token: rand.Text(), Role: "operator"}
}

// serveAPI passes /-/api/v1/… to the console as an operator's /api/v1/….
func (p *program) serveAPI(w http.ResponseWriter, r *http.Request) {
	r.Header.Set("Authorization", "Bearer "+p.command.Token)
	http.StripPrefix("/-", p.console).ServeHTTP(w, r)
}

// serveSignIn returns a link that signs in to the console.
func (p *program) serveSignIn(w http.ResponseWriter, r *http.Request) {
	if p.consoleURL == "" {
		answer(w, http.StatusConflict, "the console is served nowhere: set console.address")
		return
	}
	link, err := p.console.SignInLink(r.URL.Query().Get("as"), r.URL.Query().Get("for"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	answer(w, http.StatusOK, link)
}

// announceConsole logs where the console is. Without a secret, links end with this process, so the log
// has a new one at each start.
func (p *program) announceConsole() {
	conf := p.state.Load().conf
	if p.consoleURL == "" {
		return
	}
	if len(conf.Console.Secret)+len(conf.Cluster.Secret) > 0 || len(conf.Console.Operators) > 0 {
		p.log.Info("console", "url", p.consoleURL)
		return
	}
	if link, err := p.console.SignInLink("operator", ""); err == nil {
		p.log.Info("console; the link signs an operator in, for 15 minutes, and \"sluice console\" prints another", "url", link)
	}
}

package site

import (
	"context"
	"encoding/json"
	"io"
	"iter"
	"log/slog"
	"net/http/httptest"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/storemark"
	"sluice/config"
	"sluice/config/settings"
	"sluice/console"
	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream"
	"sluice/tracking"
)

// A lifePod is a Site with its vault, quarantine and console, joined as the daemon joins them. It has no sessions: the
// test files mail itself, and takes what the courier sends.
type lifePod struct {
	*Site
	life    *life
	vault   *vault.Vault
	courier *vaultmail.Courier
	console *console.Console
	stop    func()

	mu       sync.Mutex // guards handlers
	handlers map[byte]func(context.Context, []byte) []byte
}

const operatorToken = "Bearer 0123456789abcdef0123"

var (
	lifeKeys        = seal.New([]byte("0123456789abcdef0123456789abcdef"))
	lifeVaultKey, _ = vault.NewKey()
	lifeFiles       sync.Map // by text: *assemble.Loaded, as reading one takes longer than a step
)

func (l *life) load(text string) Config {
	loaded, is := lifeFiles.Load(text)
	if !is {
		conf, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text)})
		if errs, _ := found.Split(); len(errs) > 0 {
			l.fail("%v in\n%s", errs, text)
		}
		loaded, _ = lifeFiles.LoadOrStore(text, conf)
	}
	conf := *loaded.(*assemble.Loaded)
	conf.File = new(*conf.File) // a reload of the same text is a reload
	return Config{Loaded: &conf}
}

// start starts the pod with an index, and waits until it is ready.
func (l *life) start(i int) {
	p := &lifePod{life: l, handlers: map[byte]func(context.Context, []byte) []byte{}}
	conf, log, clock := l.load(l.writeFile()), slog.New(slog.DiscardHandler), storemark.NewClock(l.now)
	marks := storemark.NewSet(storemark.Config{Clock: clock, Log: log, Parts: storemark.Vault})
	var marked []store.Store
	for _, s := range l.stores {
		marked = append(marked, marks.Add(s, s))
	}
	stores := store.NewSet(marked...)
	p.Site = Open(settings.Config{Stores: marked, Keys: lifeKeys, Pods: p, Now: clock.Earliest, Log: log}, conf.Settings.Live)
	var err error
	if p.vault, err = vault.New(vault.Options{Stores: stores, Now: clock.Earliest, Latest: clock.Latest, Stamp: p.Stamp, Settings: vault.Settings{Keys: []string{lifeVaultKey}}}); err != nil {
		l.fail("%v", err)
	}
	p.Parts = Parts{Log: log, Server: acceptingServer{}, Vault: p.vault, Renewed: func(_, _ *State) {}, Commanded: func() []backend.Commanded { return nil }}
	p.courier = &vaultmail.Courier{Vault: p.vault, Send: l.take, Policy: p.Policy, Ledger: p.Ledger(), Sender: p.Sender}
	keeper := historyKeeper{}
	tracking.NewLog(l.history, keeper, nil)
	mail := tracking.NewLog(tracking.New(tracking.Config{Memory: 2 << 20, Now: l.now, TenureOf: p.Tenure}), keeper, nil)
	desk := quarantine.New(quarantine.Config{
		Site: p.Site, Mail: nothingAtSenders{}, Records: p.Book(), Pods: noPods{}, Stores: stores, Keys: lifeKeys, Now: l.now, Log: log,
		Vault: &vaultaccess.Access{
			Shelves: p.vault, TenantOf: p.TenantOf, TenureOf: p.TenureOf, Release: p.courier.Release, ReleaseStray: p.courier.ReleaseStray, Restore: p.courier.Restore,
		},
	})
	p.console = console.New(console.Config{
		Site: p.Site, Mail: mail, Book: p.Book(), Desk: desk, Keys: lifeKeys, URL: "http://localhost", Now: l.now, Log: log, Operators: p.Operators,
		Tokens: func() []backend.Token {
			return []backend.Token{{Name: "ops", Token: strings.TrimPrefix(operatorToken, "Bearer "), Role: "operator"}}
		},
	})
	p.reload(conf)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	p.stop = func() {
		l.setPod(i, nil)
		cancel()
		running.Wait()
		p.vault.Close(context.Background())
	}
	l.setPod(i, p)
	running.Go(func() { marks.Run(ctx) })
	running.Go(func() { p.Book().Run(ctx) })
	for synctest.Wait(); p.Book().Ready() != nil; synctest.Wait() {
		time.Sleep(time.Second)
	}
	p.Renew()
}

func (p *lifePod) reload(conf Config) {
	if err := p.Use(conf, &Chains{}, func(*State) {}); err != nil {
		p.life.fail("%v", err)
	}
}

// Call, Handle and Ready implement settings.Pods.
func (p *lifePod) Call(ctx context.Context, kind byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.life.running() {
			other.mu.Lock()
			handle := other.handlers[kind]
			other.mu.Unlock()
			if other != p && !yield(cluster.Member{Name: "other"}, handle(ctx, body)) {
				return
			}
		}
	}
}

func (p *lifePod) Handle(kind byte, f func(context.Context, []byte) []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handlers[kind] = f
}

func (*lifePod) Ready() error { return nil }

// A historyKeeper is a pod that has the whole history, which thus outlasts the others. The first Log to join answers.
type historyKeeper map[byte]func(context.Context, []byte) []byte

func (k historyKeeper) Handle(kind byte, f func(context.Context, []byte) []byte) {
	if k[kind] == nil {
		k[kind] = f
	}
}

func (k historyKeeper) Call(ctx context.Context, kind byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		yield(cluster.Member{Name: "keeper"}, k[kind](ctx, body))
	}
}

type nothingAtSenders struct{}

func (nothingAtSenders) Search(context.Context, tracking.Query) (tracking.Result, error) {
	return tracking.Result{}, nil
}

type noPods struct{ quarantine.Pods }

func (noPods) Handle(byte, func(context.Context, []byte) []byte) {}

// ask makes a request, "METHOD PATH BODY", with a token or a cookie, and reads a good answer into v.
func (p *lifePod) ask(key, request string, v any) (status int) {
	parts := append(strings.SplitN(request, " ", 3), "")
	r, out := httptest.NewRequest(parts[0], "/api/v1"+parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
	if strings.HasPrefix(key, "Bearer ") {
		r.Header.Set("Authorization", key)
	} else {
		r.Header.Set("Cookie", key)
	}
	if p.console.ServeHTTP(out, r); out.Code == 200 && v != nil {
		if err := json.Unmarshal(out.Body.Bytes(), v); err != nil {
			p.life.fail("%s: %v", request, err)
		}
	}
	if parts[0] != "GET" {
		p.life.note("  %s: %d %.200s", request, out.Code, out.Body)
	}
	return out.Code
}

// signIn returns the cookie of an address.
func (p *lifePod) signIn(address string) string {
	link, err := p.console.SignInLink("user", address)
	if err != nil {
		p.life.fail("%v", err)
	}
	return p.open(link)
}

// signInByMail is signIn with the link of a portal, which counts as one by mail.
func (p *lifePod) signInByMail(address string) string {
	var answer struct{ Link string }
	p.life.must(operatorToken, `POST /sign-in-links {"for": "`+address+`"}`, &answer)
	return p.open(answer.Link)
}

func (p *lifePod) open(link string) string {
	out := httptest.NewRecorder()
	p.console.ServeHTTP(out, httptest.NewRequest("GET", link, nil))
	cookie := out.Result().Cookies()[0]
	return cookie.Name + "=" + cookie.Value
}

// file stores a message as a session would, and adds it to the history.
func (p *lifePod) file(shelf vault.Shelf, address, subject string) {
	in, given := p.Policy(), policy.Mailbox{Local: address[:strings.IndexByte(address, '@')], Domain: policy.DomainOf(address)}
	to, _ := in.Alias(given)
	card := vault.Card{
		Tenant: in.TenantOf(to.Domain), Mailbox: p.Mailbox(address), Subject: subject, Text: "body" + subject,
		Envelope: vault.Envelope{From: "pat@partner.test", To: string(to.AppendAddress(nil))},
	}
	w := p.vault.Begin(shelf)
	_, _ = io.WriteString(w, "Subject: "+subject+"\r\n\r\n"+card.Text+"\r\n") // Commit repeats an error
	if _, err := w.Commit(context.Background(), card); err != nil {
		p.life.fail("%v", err)
	}
	p.life.history.Add(&tracking.Outcome{
		ID: subject, Subject: subject, Time: p.life.now(), Tenant: card.Tenant, Verdict: "delivered", Code: 250, To: []tracking.Recipient{{Address: address, Code: 250}},
	})
}

// take is the recipients' server.
func (l *life) take(_ context.Context, m stream.Sending) ([]wire.Reply, error) {
	text, err := io.ReadAll(m.Content)
	_, subject, _ := strings.Cut(string(text), "Subject: ")
	subject, _, _ = strings.Cut(subject, "\r\n")
	l.taken[subject] = string(m.To[0].To.Bytes())
	return []wire.Reply{{Code: 250}}, err
}

type acceptingServer struct{}

func (acceptingServer) Ask(context.Context, *policy.Route, policy.Mailbox, *stream.Inquiry) wire.Reply {
	return wire.Reply{Code: 250}
}

func (acceptingServer) Reach(context.Context, *policy.Route, string) error { return nil }

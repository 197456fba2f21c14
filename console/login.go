package console

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/internal/ui/language"
	"sluice/policy"
)

const (
	// maxLinks is the largest number of sign-in links for one address in linkWindow, whoever asks.
	maxLinks   = 3
	linkWindow = time.Hour
	// maxRemembered is the number of addresses for which links are counted: 100,000, in about 20
	// MB. If more addresses request links within an hour, some may get a fourth one.
	maxRemembered = 100_000
	// maxPerMinute limits the links that a pod sends in a minute: 600, enough for a large school on
	// Monday morning. For each, the mailbox's server is asked whether the mailbox exists.
	maxPerMinute = 600
	// maxSending limits how many links are sent at the same time. Further requests are dropped.
	maxSending = 16
	// sendTimeout is how long an attempt to send a link may take.
	sendTimeout = time.Minute
)

// links limits and counts sign-in links.
type links struct {
	running sync.WaitGroup
	sending chan struct{}
	mu      sync.Mutex // guards the rest
	sent    *simplelru.LRU[[32]byte, []time.Time]
	minute  time.Time // when the current minute began
	started int       // links sent in it
}

func newLinks() *links {
	sent, err := simplelru.NewLRU[[32]byte, []time.Time](maxRemembered, nil)
	if err != nil {
		panic(err) // only for a size below 1
	}
	return &links{sending: make(chan struct{}, maxSending), sent: sent}
}

// may reports whether another link may be sent to an address. If so, it counts that link.
func (l *links) may(address [32]byte, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	times, _ := l.sent.Get(address)
	for len(times) > 0 && now.Sub(times[0]) >= linkWindow {
		times = times[1:]
	}
	if now.Sub(l.minute) >= time.Minute {
		l.minute, l.started = now, 0
	}
	if len(times) >= maxLinks || l.started >= maxPerMinute {
		return false
	}
	l.started++
	l.sent.Add(address, append(times, now))
	return true
}

func (c *signinPages) login(q *call) (any, error) {
	if q.who != nil {
		return redirect(cmp.Or(wantedPage(q.URL.Query().Get("to")), "/")), nil
	}
	return c.loginForm(q, "", nil), nil
}

type loginPage struct {
	Address string // as typed
	Asked   bool   // a link was requested
	Wrong   *failure
	Action  string // where the form goes

	SignOn  bool     // some domains have an issuer
	NoMail  bool     // the domain, or each domain, gets no links
	Refused *failure // why it has signed nobody in
	Account string   // the address that it has named
}

// sendLink sends a sign-in link if the mailbox exists, unless its domain's issuer takes over. The answer
// comes at once and is the same either way, so that nobody learns which addresses exist.
func (c *signinPages) sendLink(q *call) (any, error) {
	typed := q.form("address")
	address, err := c.rights.mailbox(typed)
	if wrong, ok := errors.AsType[*failure](err); ok {
		return c.loginForm(q, typed, wrong), err
	}
	if q.form("by") != "mail" {
		if result, err := c.beginSignOn(q, typed); result != nil {
			return result, err
		}
	}
	if page := c.loginForm(q, typed, nil); page.NoMail {
		c.log.logNoSignIn(q.RemoteAddr, address, byMail, false)
		return page, nil
	}
	l, peer := c.sessions.languageFor(q.Request, address), q.RemoteAddr
	select {
	case c.links.sending <- struct{}{}:
		c.links.running.Go(func() {
			defer func() { <-c.links.sending }()
			if c.rights.barsMail(c.rights.personAt(address)) {
				c.log.logNoSignIn(peer, address, byMail, false)
				return
			}
			c.mailLink(address, l)
		})
	default:
	}
	return loginPage{Address: plain(typed), Asked: true}, nil
}

func (c *signinPages) mailLink(address string, l *language.Language) {
	ctx, cancel := context.WithTimeout(context.Background(), sendTimeout)
	defer cancel()
	_, ours := c.setup.tenantOf(address)
	// At a foreign domain only staff get a link, or anybody could make us write to anybody.
	if !ours && c.rights.personAt(address).highest() <= user || !c.links.may(c.sessions.Keys().Hash(signInPurpose, address), c.setup.Now()) {
		return
	}
	if !ours && !c.site.RelaysTo(policy.DomainOf(address)) {
		c.log.Logger().Warn(`no sign-in link for an operator, admin or helpdesk, as no route takes his mail; "sluice console" prints one`, "domain", policy.DomainOf(address))
		return
	}
	if ours && !c.Site.Takes(ctx, address) {
		return
	}
	if message, err := c.linkMail(address, l); err != nil || !c.deliver(ctx, address, message) {
		c.log.Logger().Warn("sign-in link not delivered") // the log line of its transaction says why
	}
}

// signIn opens a link. It only sets a cookie in this browser, so a scanner that follows links
// changes nothing.
func (c *signinPages) signIn(q *call) (any, error) {
	p, ok := c.sessions.open(signInPurpose, q.PathValue("link"))
	if !ok {
		return nil, errOldLink
	}
	who := c.sessions.holder(p)
	if who == nil {
		c.log.logNoSignIn(q.RemoteAddr, cmp.Or(p.Mailbox, linkAuthor), p.way(), true)
		return nil, errOldLink
	}
	c.log.logSignIn(q, who, p.way())
	c.sessions.setCookie(q.w, "session", c.sessions.seal(sessionPurpose, p, sessionLife), sessionLife)
	if who.lacksCode || p.way() == byHost && p.Mailbox != "" && c.rights.requiresFactorOf(who) {
		return redirect(factorPath), nil
	}
	return redirect("/"), nil
}

func (c *signinPages) signOut(q *call) (any, error) {
	c.sessions.setCookie(q.w, "session", "", 0)
	return redirect("/login"), nil
}

// home redirects each person to the page that their role needs most.
func (c *signinPages) home(q *call) (any, error) {
	switch q.who.highest() {
	case operator:
		return redirect("/status"), nil
	case user:
		return redirect("/quarantine"), nil
	}
	return redirect("/mail"), nil
}

package console

import (
	"cmp"
	"crypto/subtle"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/store/seal"
)

// Cookies and links are sealed with store/seal, each kind for its own purpose. No pod remembers who
// has signed in, so any pod can answer, and nothing is lost when one stops. Cookies and links
// contain no rights: those are looked up at each request.

const (
	sessionPurpose = "console session"
	signInPurpose  = "console sign-in"
	devicePurpose  = "console device"
)

const (
	// sessionLife is a working day, so that nobody stays signed in overnight on a shared
	// computer.
	sessionLife = 12 * time.Hour
	// signInLife is how long a sign-in link works: long enough for slow mail and slow readers.
	signInLife = 15 * time.Minute
	// deviceLife is how long a device that has used a link of a digest is remembered (see knownDevice).
	deviceLife = 180 * 24 * time.Hour
	// maxDevice is the largest number of mailboxes that are remembered for one device: 8.
	maxDevice = 8
)

// sessions seals and opens cookies and links, and finds out who has sent a request.
type sessions struct {
	*needs
	setup  *setup
	rights *rights
}

// URL returns the console's address, with which links begin.
func (c *sessions) URL() string { return c.conf.URL }

// Keys returns the keys that seal cookies and links.
func (c *sessions) Keys() seal.Keys { return c.conf.Keys }

// A pass is the content of a session's cookie and of a sign-in link.
type pass struct {
	Mailbox string `json:"m,omitempty"` // of the person; empty: the link was printed for a role
	Role    string `json:"r,omitempty"` // without a mailbox
	Tenant  string `json:"t,omitempty"`
	Home    string `json:"h,omitempty"` // see homeOf
	Way     way    `json:"w,omitempty"` // "": an older pod has made it
	Mark    string `json:"n,omitempty"` // see markOf
	Until   int64  `json:"u"`           // Unix seconds
	// Factor is the ID of the authenticator for which the session has shown a code, at the time CodeAt.
	Factor string `json:"f,omitempty"`
	CodeAt int64  `json:"c,omitempty"`
}

func (c *sessions) seal(purpose string, p pass, life time.Duration) string {
	p.Until, p.Home, p.Mark = c.conf.Now().Add(life).Unix(), c.setup.homeOf(p.Mailbox), c.setup.markOf(p.Mailbox, p.Tenant)
	return c.sealJSON(purpose, p)
}

func (c *sessions) sealJSON(purpose string, content any) string {
	plain, err := json.Marshal(content)
	if err != nil {
		panic(err) // not reached: strings and numbers can be encoded
	}
	return c.conf.Keys.SealText(purpose, plain)
}

// openJSON reads what sealJSON has sealed, and reports whether it could.
func (c *sessions) openJSON(purpose, sealed string, content any) bool {
	plain, ok := c.conf.Keys.OpenText(purpose, sealed)
	return ok && json.Unmarshal(plain, content) == nil
}

// open returns the pass that seal has sealed. ok is false if it is forged, cut off or too old; the
// caller cannot tell which.
func (c *sessions) open(purpose, sealed string) (p pass, ok bool) {
	if !c.openJSON(purpose, sealed, &p) || c.conf.Now().Unix() >= p.Until || p.Home != c.setup.homeOf(p.Mailbox) || p.Mark != c.setup.markOf(p.Mailbox, p.Tenant) {
		return pass{}, false
	}
	return p, true
}

// SignInLink returns a link that signs somebody in, for use when mail does not work. It is valid
// for 15 minutes. "sluice console" prints it, and so does a program that starts without a secret. of
// is a mailbox for the role user, and a tenant for helpdesk and admin ("": domains without one).
func (c *sessions) SignInLink(as, of string) (string, error) {
	p := pass{Role: as, Way: byHost}
	switch roleNamed(as) {
	case nobody:
		return "", badInput("role", "The roles are user, helpdesk, admin and operator.")
	case user:
		address, err := c.rights.mailbox(of)
		if err != nil {
			return "", err
		}
		p = pass{Mailbox: address, Way: byHost}
	case helpdesk, admin:
		p.Tenant = strings.TrimPrefix(of, policy.TenantOwner)
		if _, ok := c.setup.tenantOf(policy.TenantOwner + p.Tenant); !ok {
			return "", badInput("tenant", "There is no such tenant.")
		}
	}
	return c.conf.URL + "/login/" + c.seal(signInPurpose, p, signInLife), nil
}

// linkAuthor is the name of somebody who has signed in with a link of "sluice console". Stored changes
// have it and older pods compare it, so it keeps the former name of the program. Pages show view.Author.
const linkAuthor = "proxy console"

// holder returns the person to whom a pass belongs, or nil if its way in is closed.
func (c *sessions) holder(p pass) *person {
	if p.Mailbox != "" {
		return c.rights.limitTo(p, c.rights.personAt(p.Mailbox))
	}
	return c.rights.limitTo(p, c.appointed(linkAuthor, roleNamed(p.Role), p.Tenant))
}

func (p pass) way() way { return cmp.Or(p.Way, byMail) }

// appointed returns a person with a role but without a mailbox.
func (c *sessions) appointed(name string, r role, tenant string) *person {
	p := &person{name: name, all: r == operator, tenants: map[string]role{}}
	if r == helpdesk || r == admin {
		p.tenants[tenant] = r
	}
	return p
}

// whoAsks returns the person who sent a request, or nil without a valid session or token.
func (c *sessions) whoAsks(r *http.Request) *person {
	if given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
		for _, t := range c.conf.Tokens() {
			if t.Token != "" && subtle.ConstantTimeCompare([]byte(t.Token), []byte(given)) == 1 {
				p := c.appointed(t.Name, roleNamed(t.Role), t.Tenant)
				p.everywhere = p.tenants[""] // a token without a tenant is for all
				return p
			}
		}
		return c.tokenHolder(given)
	}
	cookie, err := r.Cookie(c.cookieName("session"))
	if err != nil {
		return nil
	}
	if p, ok := c.open(sessionPurpose, cookie.Value); ok {
		return c.holder(p)
	}
	return c.whoIsVouchedFor(r)
}

// cookieName returns the full name of a cookie. The prefix "__Host-" makes browsers refuse it from
// other hosts and without TLS (RFC 6265bis). So it is left out over plain HTTP, on loopback.
func (c *sessions) cookieName(name string) string {
	if c.secure() {
		return "__Host-sluice-" + name
	}
	return "sluice-" + name
}

func (c *sessions) secure() bool { return strings.HasPrefix(c.conf.URL, "https:") }

// setCookie sets a cookie that expires after life, or removes it if life is 0.
func (c *sessions) setCookie(w http.ResponseWriter, name, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{
		Name: c.cookieName(name), Value: value, Path: "/", MaxAge: cmp.Or(int(life.Seconds()), -1),
		Secure: c.secure(), HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// knownDevice returns the mailboxes for which this device has used a link of a digest. That does not
// sign its user in, but saves a second tap.
func (c *sessions) knownDevice(r *http.Request) []string {
	cookie, err := r.Cookie(c.cookieName("device"))
	if err != nil {
		return nil
	}
	plain, ok := c.conf.Keys.OpenText(devicePurpose, cookie.Value)
	if !ok {
		return nil
	}
	return strings.Split(string(plain), "\n")
}

// rememberDevice notes that this device has used a link of a digest for a mailbox.
func (c *sessions) rememberDevice(w http.ResponseWriter, r *http.Request, mailbox string) {
	known := slices.DeleteFunc(c.knownDevice(r), func(m string) bool { return m == mailbox })
	known = append([]string{mailbox}, known...)
	known = known[:min(len(known), maxDevice)]
	c.setCookie(w, "device", c.conf.Keys.SealText(devicePurpose, []byte(strings.Join(known, "\n"))), deviceLife)
}

// tokenHolder returns the program that has a tenant's own token, or nil.
func (c *sessions) tokenHolder(token string) *person {
	store, ok := c.site.Provided()
	if !ok {
		return nil
	}
	tenant, t, ok := store.FindToken(token)
	if _, exists := c.setup.resolver.Tenant(tenant); !ok || !exists || tenant == "" {
		return nil
	}
	return c.appointed("token "+t.Name, min(roleNamed(t.Role), admin), tenant)
}

func (c *sessions) setSealed(q *call, cookie, purpose string, content any, life time.Duration) {
	c.setCookie(q.w, cookie, c.sealJSON(purpose, content), life)
}

// openSealed reads what setSealed has set, and reports whether it is there.
func (c *sessions) openSealed(r *http.Request, cookie, purpose string, content any) bool {
	found, err := r.Cookie(c.cookieName(cookie))
	return err == nil && c.openJSON(purpose, found.Value, content)
}

// chosenLanguage returns the language that was chosen at the foot of a page, now or earlier, or nil.
func (c *sessions) chosenLanguage(r *http.Request) *language.Language {
	if l := language.Named(r.URL.Query().Get("language")); l != nil {
		return l
	}
	if cookie, err := r.Cookie(c.cookieName("language")); err == nil {
		return language.Named(cookie.Value)
	}
	return nil
}

// languageFor returns the language for a request about an owner's mail.
func (c *sessions) languageFor(r *http.Request, owner string) *language.Language {
	return cmp.Or(c.chosenLanguage(r), c.setup.setLanguage(owner), browserLanguage(r), language.English)
}

// forgetLanguage drops the browser's choice after somebody has saved his own, which it would hide.
func (c *sessions) forgetLanguage(q *call, owner string) {
	if q.form("setting") == "language" && owner == q.who.mailbox {
		c.setCookie(q.w, "language", "", 0)
		q.Header.Del("Cookie") // for this page
		q.URL.RawQuery = ""
	}
}

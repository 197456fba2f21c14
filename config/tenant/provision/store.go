package provision

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/mail/dkim/signing"
	"sluice/policy"
)

// A Store reads the records of a Book, and plans their changes.
type Store struct {
	Book *settings.Book
	File File
}

// A File is the configuration file in force. Errors are of type *Wrong.
type File interface {
	// CheckKey checks the JSON of one of Keys.
	CheckKey(name string, value []byte) (warnings []string, err error)
	// CheckClient checks a client as an entry of relay.clients, and parses its networks.
	CheckClient(user string, networks []string, hasPassword bool) (parsed []netip.Prefix, warnings []string, err error)
	HasToken(token string) bool
	SigningKeys(domain string) []*signing.Key
}

// A Wrong is a value that cannot be used. Its text never quotes a secret.
type Wrong struct{ Field, Text string }

func (w *Wrong) Error() string { return w.Field + ": " + w.Text }

func wrong(field, format string, args ...any) error {
	return &Wrong{field, fmt.Sprintf(format, args...)}
}

// A Plan collects the changes that one request makes for an owner. It saves nothing.
type Plan struct {
	Store
	Owner string
	Who   string // the author of the request
	// Maker is the mailbox of the admin with whose role new tokens end. Without one, they last.
	Maker string
	// IsNew is set if the request makes the tenant. Records that an earlier one of its name has left do not count.
	IsNew bool
	// Had and Gets are the tenant's domains before and after the request.
	Had, Gets []string

	Changes []settings.Change
	Result
}

// A Result is what the answer to a request has once, and no later one.
type Result struct {
	Made     Made     `json:"made,omitzero"`
	Warnings []string `json:"warnings,omitempty"`
}

// Made has the secrets that the server has made: tokens by their names, passwords by user names.
type Made struct {
	Tokens    map[string]string `json:"tokens,omitempty"`
	Passwords map[string]string `json:"passwords,omitempty"`
}

const (
	// version is in each value of a token, client or DKIM key. Values of other versions give no right.
	version = 1
	// leastSecret is the length of the shortest token or password, in octets: 16, as for tokens in the file.
	leastSecret = 16
	// mostSecret is that of the longest: 255, which SASL PLAIN must take (RFC 4616 section 2).
	mostSecret = 255
	// mostEntries is the number of tokens, and of clients, that a tenant can have: 50.
	mostEntries = 50
)

// A saved is a record with its value parsed.
type saved[V any] struct {
	name  string
	value V
}

// read returns an owner's records of a kind, sorted by name.
func read[V any](b *settings.Book, owner, kind string) (all []saved[V]) {
	for _, c := range b.Secrets(owner, kind) {
		if v, ok := parse[V](c.Value); ok {
			all = append(all, saved[V]{c.Name, v})
		}
	}
	return all
}

func parse[V any](text string) (value V, ok bool) {
	var head struct{ Version int }
	if json.Unmarshal([]byte(text), &head) != nil || head.Version != version {
		return value, false
	}
	return value, json.Unmarshal([]byte(text), &value) == nil
}

func (p *Plan) tenant() string { return strings.TrimPrefix(p.Owner, policy.TenantOwner) }

// before returns the value of one of the owner's records, or "".
func (p *Plan) before(kind, name string) string {
	if p.IsNew {
		return ""
	}
	return p.Book.Secret(p.Owner, kind, name)
}

func (p *Plan) add(owner, kind, name string, value any) {
	text, _ := json.Marshal(value) // texts and numbers always can be
	p.Changes = append(p.Changes, settings.Change{Owner: owner, Kind: kind, Name: name, Value: string(text)})
}

// Remove removes a token or a client.
func (p *Plan) Remove(kind, name string) {
	p.Changes = append(p.Changes, settings.Change{Owner: p.Owner, Kind: kind, Name: name})
}

// checkName returns an error if an entry cannot have a name.
func checkName(field, name string) error {
	if wrongName, is := settings.Validate(settings.Change{Owner: policy.TenantOwner + "any", Kind: settings.Token, Name: name}).(*settings.Invalid); is {
		return wrong(field, "%s", wrongName.Reason)
	}
	return nil
}

// checkRoom returns an error if the tenant would have too many entries with this one.
func (p *Plan) checkRoom(field, kind, name string) error {
	if p.before(kind, name) == "" && len(p.Book.Of(p.Owner, kind)) >= mostEntries {
		return wrong(field, "a tenant can have %d; remove one first", mostEntries)
	}
	return nil
}

func checkSecret(field, secret string) error {
	switch {
	case strings.Contains(secret, "${file:"):
		return wrong(field, "only the configuration file can name files")
	case len(secret) < leastSecret || len(secret) > mostSecret:
		return wrong(field, "needs %d to %d characters; leave it out to have one made", leastSecret, mostSecret)
	case strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }):
		return wrong(field, "must be ASCII without spaces")
	}
	return nil
}

// makeSecret returns a new secret of 128 bits, and enters it in a map of Made.
func makeSecret(made *map[string]string, name string) string {
	if *made == nil {
		*made = map[string]string{}
	}
	(*made)[name] = rand.Text()
	return (*made)[name]
}

// readList parses a list of entries. null is an empty one.
func readList[E any](field, like string, text []byte) (all []E, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if d.Decode(&all) != nil { // its error may quote a secret
		return nil, wrong(field, "want a list like [%s]", like)
	}
	return all, nil
}

// setList replaces all of the owner's entries of a kind.
func setList[E any](p *Plan, field, kind string, all []E, nameOf func(E) string, set func(field string, e E) error) error {
	if len(all) > mostEntries {
		return wrong(field, "a tenant can have %d", mostEntries)
	}
	var names []string
	for i, e := range all {
		at := fmt.Sprintf("%s[%d]", field, i)
		if slices.Contains(names, nameOf(e)) {
			return wrong(at+".name", "another entry has this name")
		}
		if err := set(at, e); err != nil {
			return err
		}
		names = append(names, nameOf(e))
	}
	for _, r := range p.Book.Of(p.Owner, kind) {
		if !slices.Contains(names, r.Name) {
			p.Remove(kind, r.Name)
		}
	}
	return nil
}

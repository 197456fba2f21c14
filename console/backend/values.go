package backend

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"sluice/config/brand"
	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/banlist"
)

// Values are the settings of one owner. Nil or empty: not set.
type Values struct {
	Thresholds  policy.Thresholds `json:"thresholds"`
	SubjectMark *string           `json:"subject_mark"`
	Sensitivity string            `json:"sensitivity"` // relaxed, normal or strict; mailboxes only
	Digest      *settings.Digests `json:"digest"`
	Language    string            `json:"language,omitempty"` // "de"
	Brand       brand.Brand       `json:"brand,omitzero"`     // tenants only
	OIDC        json.RawMessage   `json:"oidc,omitempty"`     // tenants only; only the console sets it
	Aliases     map[string]string `json:"aliases"`
	Servers     []string          `json:"servers"`       // host:port; the first that answers gets the mail
	TLS         string            `json:"tls,omitempty"` // to the servers: verify, may or none; only the console sets it
	Admins      []string          `json:"admins"`
	Helpdesk    []string          `json:"helpdesk"`
	Domains     []string          `json:"domains,omitempty"` // tenants only
	// AliasOf is for a domain: the main domain, whose addresses stand for the same people.
	AliasOf string `json:"alias_of,omitempty"`
	// Recipients (server or listed) and LDAP are for tenants. Only the console sets them.
	Recipients string          `json:"recipients,omitempty"`
	LDAP       json.RawMessage `json:"ldap,omitempty"`
	// SecondFactor (optional or required) is for tenants. Only the console sets it.
	SecondFactor string `json:"second_factor,omitempty"`
	// OutageAddress is told when a tenant's servers are down. An empty one takes the place of the file's.
	OutageAddress *string `json:"outage_address,omitempty"`
	// Banned has the words and links of the owner's own level. Only admins get them.
	Banned banlist.Entries `json:"banned,omitzero"`
	// Allow and Block are the entries of the lists, which have a page and a path of their own.
	Allow []string `json:"-"`
	Block []string `json:"-"`
}

// Under returns v with those settings replaced that w, a more specific level, sets. It ignores the
// people and aliases of w.
func (v Values) Under(w Values) Values {
	v.Thresholds = Overlay(v.Thresholds, w.Thresholds)
	v.SubjectMark = cmp.Or(w.SubjectMark, v.SubjectMark)
	v.Sensitivity = cmp.Or(w.Sensitivity, v.Sensitivity)
	v.Digest = cmp.Or(w.Digest, v.Digest)
	v.Language, v.Brand = cmp.Or(w.Language, v.Language), w.Brand.Over(v.Brand)
	if len(w.Servers) > 0 {
		v.Servers = w.Servers
	}
	return v
}

// Overlay returns t, with each threshold that is set in u replaced by that of u.
func Overlay(t, u policy.Thresholds) policy.Thresholds {
	return policy.Thresholds{
		Tag: cmp.Or(u.Tag, t.Tag), Quarantine: cmp.Or(u.Quarantine, t.Quarantine),
		Reject: cmp.Or(u.Reject, t.Reject), Greylist: cmp.Or(u.Greylist, t.Greylist),
	}
}

// ChangedLook returns the language and the brand that people have set at an owner's own level. of is settings.Book.Of.
func ChangedLook(of func(owner, kind string) []settings.Record, owner string) (code string, b brand.Brand) {
	for _, r := range of(owner, settings.Language) {
		code = r.Value
	}
	if !strings.HasPrefix(owner, policy.TenantOwner) {
		return code, b
	}
	fields := map[string]*string{"name": &b.Name, "logo": &b.Logo, "colour": &b.Colour}
	for _, r := range of(owner, settings.Brand) {
		if field := fields[r.Name]; field != nil {
			*field = r.Value
		}
	}
	return code, b
}

// A Commanded is a list entry that "sluice list" made for a limited time.
type Commanded struct {
	List  string // allow or block
	Entry string
	Until time.Time
}

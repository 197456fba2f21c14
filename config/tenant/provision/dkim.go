package provision

import (
	"cmp"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// A SigningKey is an entry of a tenant's DKIM keys.
type SigningKey struct {
	Domain    string `json:"domain"`
	Selector  string `json:"selector"`
	Algorithm string `json:"algorithm"` // in a request: of a key that is to be made; "": rsa
	// Key is PEM, and only in requests. Without it the key stays, or one is made.
	Key string `json:"key,omitempty"`
}

type savedKey struct {
	Version   int    `json:"version"`
	Tenant    string `json:"tenant"` // a domain of the file can pass to another, and keeps its records
	Turn      int    `json:"turn"`   // higher than that of the domain's earlier keys
	Algorithm string `json:"algorithm"`
	Key       string `json:"key"` // PKCS #8 in base64
}

const (
	// mostKeys is the number of keys that a domain can have: 6, three of each algorithm.
	mostKeys = 6
	// mostNewKeys is the number of keys that one request can make or give: 20. Making one takes about 0.1 s.
	mostNewKeys = 20
	// mostBits is the longest RSA key: receivers need not accept more than 4,096 bits (RFC 8301 section 3.2).
	mostBits = 4096
)

// keysOf returns the keys that a tenant has added to a domain, the oldest first.
func (s Store) keysOf(tenant, domain string) []saved[savedKey] {
	all := slices.DeleteFunc(read[savedKey](s.Book, domain, settings.DKIM), func(k saved[savedKey]) bool { return k.value.Tenant != tenant })
	slices.SortStableFunc(all, func(a, b saved[savedKey]) int { return a.value.Turn - b.value.Turn })
	return all
}

// AddedKeys returns the private keys that a tenant has added to a domain, the oldest first.
func (s Store) AddedKeys(tenant, domain string) (all []signing.Added) {
	for _, k := range s.keysOf(tenant, domain) {
		all = append(all, signing.Added{Selector: k.name, Text: k.value.Key})
	}
	return all
}

// SigningKeys returns the entries of a tenant's domains, without the keys.
func (s Store) SigningKeys(tenant string, domains []string) (all []SigningKey) {
	for _, domain := range domains {
		for _, k := range s.keysOf(tenant, domain) {
			all = append(all, SigningKey{Domain: domain, Selector: k.name, Algorithm: k.value.Algorithm})
		}
	}
	return all
}

// SetSigningKeys replaces the keys of all the tenant's domains by a list in JSON.
func (p *Plan) SetSigningKeys(text []byte) error {
	all, err := readList[SigningKey]("dkim", `{"domain": "example.org", "selector": "s1"}`, text)
	if err != nil {
		return err
	}
	return p.ReplaceSigningKeys(p.Had, all)
}

// ReplaceSigningKeys adds keys, and removes all others of some domains.
func (p *Plan) ReplaceSigningKeys(domains []string, all []SigningKey) error {
	if err := p.checkEntries(all); err != nil {
		return err
	}
	after := map[string][]saved[savedKey]{} // by domain
	for i, k := range all {
		field := fmt.Sprintf("dkim[%d]", i)
		var before []saved[savedKey]
		if slices.Contains(p.Had, k.Domain) {
			before = p.keysOf(p.tenant(), k.Domain)
		}
		value := savedKey{Version: version, Tenant: p.tenant()}
		for _, other := range slices.Concat(before, after[k.Domain]) {
			value.Turn = max(value.Turn, other.value.Turn+1)
		}
		old := slices.IndexFunc(before, func(other saved[savedKey]) bool { return other.name == k.Selector })
		if old >= 0 {
			value = before[old].value
		}
		if old < 0 || k.Key != "" {
			if err := p.readKey(field, k, &value); err != nil {
				return err
			}
		}
		if k.Algorithm != "" && k.Algorithm != value.Algorithm {
			return wrong(field+".algorithm", "the key is of the kind %s; another needs a new selector", value.Algorithm)
		}
		after[k.Domain] = append(after[k.Domain], saved[savedKey]{k.Selector, value})
		p.add(k.Domain, settings.DKIM, k.Selector, value)
	}
	for domain, keys := range after {
		if !slices.ContainsFunc(keys, func(k saved[savedKey]) bool { return k.value.Algorithm == signing.RSA }) && len(p.File.SigningKeys(domain)) == 0 {
			return wrong("dkim", "%s needs an RSA key too: large providers take an Ed25519 signature for a failed one", domain)
		}
	}
	for _, domain := range domains {
		for _, r := range p.Book.Of(domain, settings.DKIM) {
			if !slices.ContainsFunc(after[domain], func(k saved[savedKey]) bool { return k.name == r.Name }) {
				p.Changes = append(p.Changes, settings.Change{Owner: domain, Kind: settings.DKIM, Name: r.Name})
			}
		}
	}
	return nil
}

// checkEntries calls checkPlace for all keys, and counts the new ones, before any is made.
func (p *Plan) checkEntries(all []SigningKey) error {
	listed, made := map[string][]saved[savedKey]{}, 0
	for i := range all {
		field, k := fmt.Sprintf("dkim[%d]", i), &all[i]
		if err := p.checkPlace(field, k, listed); err != nil {
			return err
		}
		listed[k.Domain] = append(listed[k.Domain], saved[savedKey]{name: k.Selector})
		isIt := func(other saved[savedKey]) bool { return other.name == k.Selector }
		if slices.Contains(p.Had, k.Domain) && slices.ContainsFunc(p.keysOf(p.tenant(), k.Domain), isIt) {
			continue
		}
		made++
		if made > mostNewKeys {
			return wrong(field, "one request can add %d keys", mostNewKeys)
		}
	}
	return nil
}

// checkPlace checks k's domain and selector, and makes them canonical. listed has the keys before it.
func (p *Plan) checkPlace(field string, k *SigningKey, listed map[string][]saved[savedKey]) error {
	k.Domain, _ = policy.NormalDomain(strings.TrimSuffix(k.Domain, "."))
	k.Selector = mailaddr.Lower(k.Selector)
	switch {
	case !slices.Contains(p.Gets, k.Domain):
		return wrong(field+".domain", "this is not a domain of the tenant")
	case checkName("", k.Selector) != nil || slices.Contains(strings.Split(k.Selector, "."), "") || len(k.Selector+"._domainkey."+k.Domain) > 253:
		return wrong(field+".selector", "a selector is a name in the DNS, such as s1, of up to 63 characters")
	case slices.ContainsFunc(listed[k.Domain], func(other saved[savedKey]) bool { return other.name == k.Selector }),
		slices.ContainsFunc(p.File.SigningKeys(k.Domain), func(other *signing.Key) bool { return other.Selector == k.Selector }):
		return wrong(field+".selector", "another key of this domain has this selector")
	case len(listed[k.Domain]) == mostKeys:
		return wrong(field, "a domain can have %d keys", mostKeys)
	}
	return nil
}

// readKey puts k's key into a value, or a new one if k has none.
func (p *Plan) readKey(field string, k SigningKey, to *savedKey) (err error) {
	text := []byte(k.Key)
	switch algorithm := cmp.Or(k.Algorithm, signing.RSA); {
	case algorithm != signing.RSA && algorithm != signing.Ed25519:
		return wrong(field+".algorithm", "want rsa or ed25519")
	case len(text) > 8<<10: // parsing takes long for a huge one
		return wrong(field+".key", "longer than any key of %d bits", mostBits)
	case k.Key == "":
		if text, err = signing.MakeKey(algorithm); err != nil {
			return err
		}
	}
	key, err := signing.ParseKey(k.Domain, k.Selector, text)
	if err != nil {
		return wrong(field+".key", "%v", err)
	}
	if private, is := key.Key.(*rsa.PrivateKey); is && private.N.BitLen() > mostBits {
		return wrong(field+".key", "%s", key.Warning())
	}
	if warning := key.Warning(); warning != "" {
		p.Warnings = append(p.Warnings, field+".key: "+warning)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key.Key)
	to.Algorithm, to.Key = key.Algorithm, base64.StdEncoding.EncodeToString(der)
	return err
}

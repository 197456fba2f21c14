package assemble

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"sluice/mail/dkim/signing"
	"sluice/mail/dns"
	"sluice/policy"
)

// checkSigning reads the keys of relay.dkim into l.Keyring.
func (l *Loaded) checkSigning() {
	var keys []*signing.Key
	paths := map[*signing.Key]string{}
	for i, c := range l.Relay.DKIM {
		path := fmt.Sprintf("relay.dkim[%d]", i)
		file, ok := l.ReadKeyFile(path+".key", c.Key)
		if !ok {
			continue
		}
		k, err := signing.ParseKey(c.Domain, c.Selector, file)
		if err != nil {
			l.Errorf(path+".key", "%s: %v", c.Key, err)
			continue
		}
		if (k.Domain == "" || k.Selector == "") && !l.Faulty(path+".domain") && !l.Faulty(path+".selector") {
			l.Errorf(path, "domain and selector make no name in the DNS")
		}
		if warning := k.Warning(); warning != "" {
			l.Warnf(path+".key", "%s: %s", c.Key, warning)
		}
		l.DependsOn(c.Key, sha256.Sum256([]byte(k.Record)))
		keys, paths[k] = append(keys, k), path
	}
	for _, k := range keys {
		isRSA := func(o *signing.Key) bool { return o.Algorithm == signing.RSA && o.Domain == k.Domain }
		if k.Algorithm == signing.Ed25519 && len(keys) == len(l.Relay.DKIM) && !slices.ContainsFunc(keys, isRSA) {
			l.Errorf(paths[k]+".key", "%s needs an RSA key too: large providers take an Ed25519 signature for a failed one", k.Domain)
		}
	}
	l.Keyring = signing.NewKeyring(keys,
		func(domain string) (string, bool) { return l.Policy.HolderOf(domain) }, // there is none yet if it has errors
		func() signing.Resolver { return dns.New(l.DNSSettings()) })
}

// FindSources returns how the MX hosts of others see a tenant's mail arrive.
func (l *Loaded) FindSources(tenant string) (all []signing.Source) {
	routes := l.Policy.RelayRoutes()
	for _, r := range routes {
		replaced := func(pattern string) bool {
			return r.Tenant != tenant && slices.ContainsFunc(routes, func(own *policy.Route) bool {
				return own.Tenant == tenant && slices.Contains(own.Domains, pattern)
			})
		}
		used := slices.ContainsFunc(r.Domains, func(pattern string) bool { return !replaced(pattern) })
		source := signing.Source{Name: cmp.Or(r.EHLOName, string(l.Hostname)), Address: r.SourceAddress}
		if r.MX && used && (r.Tenant == tenant || r.Tenant == "") && !slices.Contains(all, source) {
			all = append(all, source)
		}
	}
	return all
}

// FindSourcesOfAllHosts adds the other hosts to FindSources, if provision.mx lists hosts by their own names. A name
// that is not this host's may be a balancer's, from whose address no mail leaves.
func (l *Loaded) FindSourcesOfAllHosts(tenant string) []signing.Source {
	all, own, hosts := l.FindSources(tenant), foldHost(string(l.Hostname)), l.ListExchangers()
	if !slices.Contains(hosts, own) || !slices.ContainsFunc(all, func(s signing.Source) bool { return foldHost(s.Name) == own }) {
		return all
	}
	for _, host := range hosts {
		if host != own {
			all = append(all, signing.Source{Name: host})
		}
	}
	return all
}

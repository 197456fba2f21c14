package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"sluice/console"
	"sluice/dns"
	"sluice/internal/outgoing/signing"
	"sluice/stream"
)

// checkSigning reads the keys of relay.dkim into l.keyring.
func (l *loaded) checkSigning() {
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
	l.keyring = signing.NewKeyring(keys,
		func(domain string) (string, bool) { return l.Policy.HolderOf(domain) }, // there is none yet if it has errors
		func() signing.Resolver { return dns.New(l.dnsSettings()) })
}

// signCopies is the departureStep that signs. It is the last.
func (l *loaded) signCopies(ctx context.Context, d *stream.Departure) error {
	for _, c := range d.Copies {
		if c.Refusal.Code != 0 {
			continue
		}
		fields, err := l.keyring.Sign(ctx, d.Author.Domain, append([][]byte{c.Fields}, c.Content...))
		if err != nil {
			return err
		}
		c.Fields = append(fields, c.Fields...)
	}
	return nil
}

// followKeys puts the keys of the next configuration in force.
func (p *program) followKeys(next *loaded) {
	var old *signing.Keyring
	if s := p.state.Load(); s != nil {
		old = s.conf.keyring
	}
	if next.keyring != old && next.Provision.Route != "" {
		next.keyring.Follow(func(domain string) (string, bool) { return site{p}.inForce().HolderOf(domain) }, site{p}.addedKeys)
	}
	next.keyring.Succeed(old)
}

// namedKeys is the number of keys that a line of the status page names: 3.
const namedKeys = 3

// signingProblems returns the lines of the status page about keys that the DNS does not confirm.
func (l *loaded) signingProblems() (all []console.Problem) {
	names := map[bool][]string{}
	for _, f := range l.keyring.Faults() {
		names[f.Signs] = append(names[f.Signs], f.Key.Name()+" ("+f.Reason+")")
	}
	list := func(names []string) string {
		if len(names) > namedKeys {
			return fmt.Sprintf("%s and %d more", strings.Join(names[:namedKeys], ", "), len(names)-namedKeys)
		}
		return strings.Join(names, ", ")
	}
	const remedy = `Publish what "sluice dkim records" prints. Sluice looks again within an hour, and at a reload.`
	if len(names[true]) > 0 {
		all = append(all, console.Problem{What: "Signatures may fail, as the DNS does not confirm " + list(names[true]), Remedy: remedy})
	}
	if len(names[false]) > 0 {
		all = append(all, console.Problem{What: "Not in use until the DNS confirms it: " + list(names[false]), Remedy: remedy, Soon: true})
	}
	return all
}

func (l *loaded) writeSigningGauges(w io.Writer) {
	unconfirmed := slices.DeleteFunc(l.keyring.Faults(), func(f signing.Fault) bool { return !f.Signs })
	metrics.WriteGaugeUint64(w, "sluice_dkim_keys_unconfirmed", uint64(len(unconfirmed)))
}

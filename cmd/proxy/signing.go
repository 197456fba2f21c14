package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"sluice/console"
	"sluice/internal/outgoing/signing"
	"sluice/stream"
)

// signCopies is the departureStep that signs. It is the last.
func (l *loaded) signCopies(ctx context.Context, d *stream.Departure) error {
	for _, c := range d.Copies {
		if c.Refusal.Code != 0 {
			continue
		}
		fields, err := l.Keyring.Sign(ctx, d.Author.Domain, append([][]byte{c.Fields}, c.Content...))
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
		old = s.conf.Keyring
	}
	if next.Keyring != old && next.Provision.Route != "" {
		next.Keyring.Follow(func(domain string) (string, bool) { return site{p}.inForce().HolderOf(domain) }, site{p}.addedKeys)
	}
	next.Keyring.Succeed(old)
}

// namedKeys is the number of keys that a line of the status page names: 3.
const namedKeys = 3

// signingProblems returns the lines of the status page about keys that the DNS does not confirm.
func (l *loaded) signingProblems() (all []console.Problem) {
	names := map[bool][]string{}
	for _, f := range l.Keyring.Faults() {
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
	unconfirmed := slices.DeleteFunc(l.Keyring.Faults(), func(f signing.Fault) bool { return !f.Signs })
	metrics.WriteGaugeUint64(w, "sluice_dkim_keys_unconfirmed", uint64(len(unconfirmed)))
}

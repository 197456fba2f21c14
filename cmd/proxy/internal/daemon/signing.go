package daemon

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/outgoing/signing"
)

func (p *Proxy) openSigning(site.Config) (service, error) {
	return service{
		apply:    p.followKeys,
		run:      func(ctx context.Context) { p.site.Config().Keyring.Watch(ctx, p.log) }, // it leads to all later ones
		problems: p.signingProblems,
		gauges:   p.writeSigningGauges,
	}, nil
}

// followKeys puts the keys of the next configuration in force.
func (p *Proxy) followKeys(next *site.State) {
	var old *signing.Keyring
	if s := p.site.State(); s != nil {
		old = s.Config.Keyring
	}
	keys := next.Config.Keyring
	if next.Config.Provision.Route != "" {
		keys.Follow(func(domain string) (string, bool) { return p.site.Policy().HolderOf(domain) }, p.site.AddedKeys)
	}
	keys.Succeed(old)
}

// namedKeys is the number of keys that a line of the status page names: 3.
const namedKeys = 3

// signingProblems returns the lines of the status page about keys that the DNS does not confirm.
func (p *Proxy) signingProblems() (all []console.Problem) {
	names := map[bool][]string{}
	for _, f := range p.site.Config().Keyring.Faults() {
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

func (p *Proxy) writeSigningGauges(w io.Writer) {
	unconfirmed := slices.DeleteFunc(p.site.Config().Keyring.Faults(), func(f signing.Fault) bool { return !f.Signs })
	metrics.WriteGaugeUint64(w, "sluice_dkim_keys_unconfirmed", uint64(len(unconfirmed)))
}

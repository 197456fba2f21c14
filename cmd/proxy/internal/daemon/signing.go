package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/outgoing/signing"
	"sluice/internal/problem"
)

func openSigning(here *site.Site, log *slog.Logger) service {
	return service{
		apply:    func(next *site.State) { followKeys(here, next) },
		run:      func(ctx context.Context) { here.Config().Keyring.Watch(ctx, log) }, // it leads to all later ones
		problems: func() []problem.Problem { return signingProblems(here.Config().Keyring) },
		gauges:   func(w io.Writer) { writeSigningGauges(w, here.Config().Keyring) },
	}
}

// followKeys puts the keys of the next configuration in force.
func followKeys(here *site.Site, next *site.State) {
	var old *signing.Keyring
	if s := here.State(); s != nil {
		old = s.Config.Keyring
	}
	keys := next.Config.Keyring
	if next.Config.Provision.Route != "" {
		keys.Follow(func(domain string) (string, bool) { return here.Policy().HolderOf(domain) }, here.AddedKeys)
	}
	keys.Succeed(old)
}

// namedKeys is the number of keys that a line of the status page names: 3.
const namedKeys = 3

// signingProblems returns the lines of the status page about keys that the DNS does not confirm.
func signingProblems(keys *signing.Keyring) (all []problem.Problem) {
	names := map[bool][]string{}
	for _, f := range keys.Faults() {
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
		all = append(all, problem.Problem{
			Code: problem.DKIMUnconfirmed,
			What: "Signatures may fail, as the DNS does not confirm " + list(names[true]), Remedy: remedy,
		})
	}
	if len(names[false]) > 0 {
		all = append(all, problem.Problem{
			Code: problem.DKIMPending,
			What: "Not in use until the DNS confirms it: " + list(names[false]), Remedy: remedy,
		})
	}
	return all
}

func writeSigningGauges(w io.Writer, keys *signing.Keyring) {
	unconfirmed := slices.DeleteFunc(keys.Faults(), func(f signing.Fault) bool { return !f.Signs })
	metrics.WriteGaugeUint64(w, "sluice_dkim_keys_unconfirmed", uint64(len(unconfirmed)))
}

package daemon

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/mail/dkim/signing"
	"sluice/policy/problem"
)

func openSigning(here *site.Site, pod *pod, keeper *keeper, phase *phase, log *slog.Logger) service {
	used := &usedKeys{pod: pod, keeper: keeper}
	return service{
		apply: func(next *site.State) { followKeys(here, next) },
		run: func(ctx context.Context) {
			var running sync.WaitGroup
			defer running.Wait()
			running.Go(func() { here.Config().Keyring.Watch(ctx, log) }) // it leads to all later ones
			phase.whileServing(func(ctx context.Context) {
				share := func() { used.share(ctx, here.Config().Keyring) }
				process.Every(ctx, shareUseEvery, share)
				share() // for the next process
			})(ctx)
		},
		problems: func() []problem.Problem { return signingProblems(here.Config().Keyring, used.has) },
		gauges:   func(w io.Writer) { writeSigningGauges(w, here.Config().Keyring) },
	}
}

const (
	// shareUseEvery is how often pods learn which keys without a record have signed mail: every 2 s.
	shareUseEvery = 2 * time.Second
	// useLife is how long a process that starts can learn that: 30 days. Then the next signature tells it.
	useLife = 30 * 24 * time.Hour
)

// usedKeys knows on which keys without a record mail depends, at this pod, at another, or before a restart.
type usedKeys struct {
	pod    *pod
	keeper *keeper
	shared sync.Map // has the keys of the registers that were found or written
}

func registerOf(k *signing.Key) [16]byte {
	sum := sha256.Sum256([]byte(k.Name() + " " + k.Record))
	return [16]byte(sum[:])
}

func (u *usedKeys) has(k *signing.Key) bool {
	_, isShared := u.shared.Load(registerOf(k))
	return isShared || k.IsUsed()
}

func (u *usedKeys) share(ctx context.Context, keys *signing.Keyring) {
	faults := slices.DeleteFunc(keys.Faults(), func(f signing.Fault) bool {
		_, isShared := u.shared.Load(registerOf(f.Key))
		return isShared || !f.Signs
	})
	if len(faults) == 0 {
		return
	}
	var registers [][16]byte
	for _, f := range faults {
		registers = append(registers, registerOf(f.Key))
	}
	var writes []persist.Write
	for i, value := range u.pod.GetEach(bytes.Repeat([]byte{numbering.UsedKeyRegister}, len(registers)), registers) {
		if len(value) > 0 {
			u.shared.Store(registers[i], true)
		} else if faults[i].Key.IsUsed() {
			writes = append(writes, persist.Write{Key: registers[i], Value: []byte{1}, Life: useLife})
		}
	}
	if len(writes) > 0 {
		u.keeper.keep(ctx, numbering.UsedKeyRegister, writes...)
	}
	for _, w := range writes {
		u.pod.Put(numbering.UsedKeyRegister, w.Key, w.Value, w.Life)
		u.shared.Store(w.Key, true)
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
func signingProblems(keys *signing.Keyring, isUsed func(*signing.Key) bool) (all []problem.Problem) {
	var used, unused, waiting []string
	for _, f := range keys.Faults() {
		switch name := f.Key.Name() + " (" + f.Reason + ")"; {
		case !f.Signs:
			waiting = append(waiting, name)
		case isUsed(f.Key):
			used = append(used, name)
		default:
			unused = append(unused, name)
		}
	}
	say := func(code problem.Code, subject, what string, names []string) {
		if len(names) == 0 {
			return
		}
		what += strings.Join(names[:min(len(names), namedKeys)], ", ")
		if len(names) > namedKeys {
			what += fmt.Sprintf(" and %d more", len(names)-namedKeys)
		}
		all = append(all, problem.Problem{
			Code: code, Subject: subject, What: what,
			Remedy: `Publish what "sluice dkim records" prints. Sluice looks again within an hour, and at a reload.`,
		})
	}
	say(problem.DKIMUnconfirmed, "", "Signatures may fail, as the DNS does not confirm ", used)
	say(problem.DKIMPending, "unused", "Before you send mail through Sluice: the DNS does not confirm ", unused)
	say(problem.DKIMPending, "", "Not in use until the DNS confirms it: ", waiting)
	return all
}

func writeSigningGauges(w io.Writer, keys *signing.Keyring) {
	unconfirmed := slices.DeleteFunc(keys.Faults(), func(f signing.Fault) bool { return !f.Signs })
	metrics.WriteGaugeUint64(w, "sluice_dkim_keys_unconfirmed", uint64(len(unconfirmed)))
}

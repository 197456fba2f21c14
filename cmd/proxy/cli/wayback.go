package cli

import (
	"fmt"
	"net/http"
	"slices"

	"sluice/cluster/store/storemark"
	"sluice/cmd/proxy/setup"
	"sluice/daemon/site"
	"sluice/quarantine"
	"sluice/quarantine/vault"
)

func (c *setupCommand) takeWayBack(a *app) error {
	way, err := setup.FindWayBack(a.ctx, setup.ThisHost())
	if err != nil {
		return err
	}
	if !c.Apply {
		way.Print(a.stdout)
		return nil
	}
	way.MovePostfix = c.MovePostfix
	return way.Apply(a.ctx, func() (setup.Load, error) { return readLoad(a) }, describeQuarantine(a), a.stdin, a.stdout)
}

// readLoad reads the stores itself, as the way back is needed most when Sluice does not run.
func readLoad(a *app) (setup.Load, error) {
	conf, err := load(configFlags{}.source(a, a.installedConfig))
	if err != nil {
		return setup.Load{}, err
	}
	if len(conf.Stores) == 0 {
		return setup.Load{Routes: conf.Policy.Routes()}, nil
	}
	stores, _, err := openStores(conf, storemark.NewClock(nil))
	if err != nil {
		return setup.Load{}, err
	}
	saved, err := site.Rehearse(a.ctx, conf, stores)
	if err != nil {
		return setup.Load{}, err
	}
	waits, err := vault.HasWaitingMail(a.ctx, stores)
	return setup.Load{Routes: saved.Names.Policy.Routes(), HasSpooledMail: waits}, err
}

// describeQuarantine counts what "sluice quarantine list" shows, and says what becomes of it without Sluice.
func describeQuarantine(a *app) string {
	flags := heldFlags{adminFlags: adminFlags{Config: a.installedConfig}}
	var found heldList
	if _, err := flags.api(a, http.MethodGet, "/quarantine", flags.values(), nil, &found); err != nil {
		return "The quarantined messages cannot be counted, as Sluice does not answer. Only a running Sluice can release those in its vault."
	}
	held := slices.DeleteFunc(found.Held, func(h quarantine.Held) bool { return h.State == quarantine.Released })
	count := fmt.Sprint(len(held))
	if found.Next != "" || found.Incomplete {
		count = "at least " + count
	}
	text := "Quarantined messages: " + count + "."
	if slices.ContainsFunc(held, func(h quarantine.Held) bool { return h.Where != quarantine.AtSender }) {
		text += ` Without Sluice, nobody can release them. "sluice quarantine list" shows them.`
	}
	if slices.ContainsFunc(held, func(h quarantine.Held) bool { return h.Where == quarantine.AtSender }) {
		text += " Those that wait at their senders will arrive."
	}
	return text
}

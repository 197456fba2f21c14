package settings

import (
	"slices"

	"sluice/config/tenant/audit"
)

// listForTrail returns the changes that have an effect, without secrets and without what people write to each other.
func listForTrail(changes []checked) (all []audit.Change) {
	for _, c := range changes {
		one := audit.Change{Owner: c.Owner, Kind: c.Kind, Name: hideWord(c.Change), Before: c.before, After: c.Value}
		changed := !c.needless && c.before+c.Value != ""
		if c.Kind == OIDC || c.Kind == LDAP { // their first record stands for all
			changed = c.Name == "" && slices.ContainsFunc(changes, func(d checked) bool { return d.kind == c.kind && d.Owner == c.Owner && !d.needless })
		}
		if IsSecret(c.Kind) || c.Kind == Ask && c.Value != yes {
			one.Before, one.After = hide(one.Before), hide(one.After)
		} else if c.Kind == Ask && c.before != yes {
			one.Before = hide(one.Before)
		}
		if changed {
			all = append(all, one)
		}
	}
	return all
}

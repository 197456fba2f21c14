package daemon

import (
	"fmt"
	"time"

	"sluice/policy/problem"
	"sluice/quarantine/vault"
)

// careOverdue is the age at which the last complete care is reported: 2 days, as it runs daily.
const careOverdue = 48 * time.Hour

// failureRecent is how long a failed write counts as a fault: 10 minutes, as in the alerts. Its count is shown for a day.
const failureRecent = 10 * time.Minute

// vaultProblems returns the vault's lines for the status page.
func vaultProblems(s vault.Status, now time.Time) (all []problem.Problem) {
	say := func(code problem.Code, subject, remedy, what string, args ...any) {
		all = append(all, problem.Problem{Code: code, Subject: subject, What: fmt.Sprintf(what, args...), Remedy: remedy})
	}
	count := func(n int, one, several string) string {
		if n == 1 {
			return "1 " + one
		}
		return fmt.Sprint(n, " ", several)
	}
	fade := func(last time.Time) {
		if now.Sub(last) > failureRecent {
			all[len(all)-1].Severity = problem.Advice
		}
	}
	const care = `run "sluice vault care"`
	if s.KeyMissing > 0 {
		say(problem.VaultKeyMissing, "", "Put the old key back into vault.key, after the new one, until its mail has expired.",
			"The key of %s in the vault is missing", count(s.KeyMissing, "message", "messages"))
	}
	if s.Refused > 0 {
		say(problem.VaultRefusing, "", "No mail is lost: it waits with its senders. More than half of the stores must answer, and have room.",
			"%s not be stored in the vault, the last at %s", count(s.Refused, "message could", "messages could"), formatMinute(s.LastRefused))
		fade(s.LastRefused)
	}
	if s.Uncopied > 0 {
		say(problem.VaultUncopied, "", "This mail cannot be restored. More than half of the stores must answer, and have room. The count ends after a day without a failure.",
			"%s delivered without a copy, the last at %s", count(s.Uncopied, "message was", "messages were"), formatMinute(s.LastUncopied))
		fade(s.LastUncopied)
	}
	if s.NeverExpire > 0 {
		say(problem.VaultUndelivered, "", "Sluice had accepted it, and has sent no bounce. Release, download or delete it under Quarantine.",
			"%s not be delivered after waiting for a server", count(s.NeverExpire, "message could", "messages could"))
	}
	if s.Damaged > 0 {
		say(problem.VaultDamaged, "", "Find out which store changes objects, and "+care+". A damaged message is never delivered; the log says how to drop one that waits.",
			"%s damaged in a store", count(s.Damaged, "object of the vault is", "objects of the vault are"))
	}
	if s.FailedWrites > 0 {
		say(problem.VaultMaintenance, "writes", "Maintenance copies them within an hour of the store's return. To have that now, "+care+".",
			"A store has missed %s of the vault", count(s.FailedWrites, "write", "writes"))
	}
	switch {
	case s.CareError != nil:
		say(problem.VaultMaintenance, "", "Until maintenance works, expired mail stays and stores are not brought up to date. When all stores answer, "+care+".",
			"Maintenance of the vault has failed: %v", s.CareError)
	case !s.LastCare.IsZero() && now.Sub(s.LastCare) > careOverdue:
		say(problem.VaultMaintenance, "", "Expired mail stays, and stores are not brought up to date. To see why, "+care+".",
			"The vault has had no complete maintenance since %s", formatMinute(s.LastCare))
	}
	return all
}

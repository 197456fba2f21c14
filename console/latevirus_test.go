package console

import (
	"context"
	"slices"
	"testing"
	"time"

	"sluice/internal/vault"
	"sluice/internal/vault/vaultaccess"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/stream/wire"
	"sluice/tracking"
)

const lateVirus = "antivirus.infected"

func TestOnlyWarnedStaffDeliverWhatIsFlaggedAtItsRelease(t *testing.T) {
	for _, path := range []string{"/quarantine", "/mail?open=4F4HGT0NQ0Y9L.1"} {
		w, _, id := holdCopy(t, quarantine.InVault)
		access := vaultaccess.Unwrap(w.desk.Vault)
		release := access.Release
		access.Release = func(ctx context.Context, e vault.Entry) (wire.Reply, error) {
			if !slices.ContainsFunc(e.Card.Findings, func(f vault.Finding) bool { return f.Rule == lateVirus }) {
				return wire.Reply{}, &vaultaccess.FlaggedError{Rule: lateVirus}
			}
			return release(ctx, e)
		}
		user, staff, deliver := w.as("user", ann), w.as("user", "it@school.test"), "/quarantine/"+id+"/release"
		wantTexts(t, text(user.press(deliver, "rcpt", ann)), []string{"a virus", "Ask for this message"})
		wantTexts(t, text(user.press(deliver, "rcpt", ann)), []string{"You have asked"})
		if staff.press(deliver, "rcpt", ann); len(w.got) > 0 {
			t.Fatal("delivered without a warning")
		}
		page := text(staff.get(path))
		wantTexts(t, page, []string{"a virus"})
		if staff.press(deliver, "rcpt", ann, "warned", warnedField.FindStringSubmatch(page)[1]); len(w.got) != 1 {
			t.Errorf("not delivered after the warning of %s", path)
		}
	}
}

func TestOlderPageForgivesNoVirus(t *testing.T) {
	w, _, id := holdCopy(t, quarantine.AtSender)
	o := hold(outcome(time.Minute, "4F4HGT0NQ0YAL.1", "held", "info@partner.test", ann), "Partner Ltd", "Your reward", "attachment.banned", 11)
	o.Hold, o.Findings, o.To[0].Weight.Least = id, []tracking.Finding{{Rule: lateVirus}}, policy.Quarantine
	w.ring.Add(o)
	staff := w.as("user", "it@school.test")
	page := text(staff.press("/quarantine", "do", "release", "id", id+" "+ann, "warned", id))
	if wantTexts(t, page, []string{"a virus", "Open the message"}); w.countReleases() > 0 {
		t.Error("a warning of phishing has released a virus")
	}
	if staff.send("POST", "/quarantine/"+id+"/release", `{"rcpt":"`+ann+`"}`); w.countReleases() != 1 {
		t.Error("a program cannot release it")
	}
}

func TestTwoRequestsOfOnePersonCountOnce(t *testing.T) {
	w, _, id := holdCopy(t, quarantine.AtSender)
	w.as("user", ann).press("/quarantine", "do", "ask", "id", id+" "+ann, "id", w.heldID("Minutes", ann)+" "+ann)
	wantTexts(t, text(w.as("user", "it@school.test").get("/quarantine")), []string{"Somebody is waiting"})
}

package vaultmail

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/released"
)

// startReleasedRig returns a rig whose Courier has the vault of a release, on the day of its samples. The tenant firm has
// its domains, but no aliases any more.
func startReleasedRig(t *testing.T, release released.Release, o options) *rig {
	t.Helper()
	var tokens released.Tokens
	release.ReadJSON(t, "tokens.json", &tokens)
	key, began := regexp.MustCompile(`AGE-SECRET-KEY-\w+`).FindString(release.Read(t, "sluice.yaml")), time.Now()
	v, err := vault.New(vault.Options{
		Stores: store.NewSet(release.Store(t)), Settings: vault.Settings{Keys: []string{key}},
		Now: func() time.Time { return tokens.Time.Add(time.Since(began)) },
	})
	must(t, err)
	t.Cleanup(func() { v.Close(t.Context()) })
	r := startRig(t, o)
	r.Vault = v
	r.changePolicy(func(s *policy.Settings) {
		domains := []string{"firm.test", "branch.test"}
		s.Routes[0].Domains, s.Tenants = domains, []policy.Tenant{{Name: "firm", Domains: domains}}
	})
	return r
}

// entryOf returns the first entry of a mailbox on a shelf.
func (r *rig) entryOf(shelf vault.Shelf, mailbox string) vault.Entry {
	r.t.Helper()
	all := r.entries(shelf)
	i := slices.IndexFunc(all, func(e vault.Entry) bool { return e.Card.Mailbox == mailbox })
	if i < 0 {
		r.t.Fatalf("%s has no entry for %s", shelf, mailbox)
	}
	return all[i]
}

// Both addresses at branch.test are mailboxes of their own by now. Only the card tells that info@branch.test was an alias,
// whose mail stays with its mailbox, while kim@branch.test was joined.
func TestReleasedCardTellsAnAliasFromAJoinedAddress(t *testing.T) {
	for mailbox, want := range map[string]string{"sue@firm.test": "sue@firm.test", "kim@firm.test": "kim@branch.test"} {
		r := startReleasedRig(t, released.Eleventh, options{})
		r.release(250, r.entryOf(vault.Held, mailbox))
		if got := r.arrived(1)[0].To; !slices.Equal(got, []string{want}) {
			t.Errorf("the mail of %s goes to %q, want %s", mailbox, got, want)
		}
	}
}

// 0.11.0 has accepted these messages by BDAT, and stored their bare CR and LF. Their senders will not try again, so no
// setting may refuse them: a server with CHUNKING gets them as they came.
func TestReleasedMailWithBareNewlinesIsDelivered(t *testing.T) {
	for name, setting := range map[string]stream.BareNewline{"normalise": stream.NormaliseBareNewline, "reject": stream.RejectBareNewline} {
		for _, shelf := range []vault.Shelf{vault.Held, vault.Waiting, vault.Copy} {
			t.Run(name+"/"+string(shelf), func(t *testing.T) {
				r := startReleasedRig(t, released.Eleventh, options{setup: func(s *stream.Setup) { s.BareNewline = setting }})
				e := r.entryOf(shelf, "lea@firm.test")
				var reply wire.Reply
				var err error
				switch shelf {
				case vault.Held:
					reply, err = r.Release(t.Context(), e)
				case vault.Waiting:
					reply, err = r.Drain(t.Context(), e)
				case vault.Copy:
					reply, err = r.Restore(t.Context(), e, false)
				}
				if err != nil || reply.Code != 250 {
					t.Fatalf("got %+v, %v; want 250", reply, err)
				}
				got := r.arrived(1)[0]
				if !got.BDAT {
					t.Error("the server has got it by DATA")
				}
				fieldsAbove(t, got.Content, released.Eleventh.Read(t, "bare-"+string(shelf)+".eml"))
			})
		}
	}
}

// 0.12.0 has stored a message that begins with the line of an mbox. That line must not end the header.
func TestReleasedMailKeepsTheFieldForItsMboxLine(t *testing.T) {
	r := startReleasedRig(t, released.Twelfth, options{})
	r.release(250, r.entryOf(vault.Held, "sue@firm.test"))
	fieldsAbove(t, r.arrived(1)[0].Content, "\r\nX-Mailbox-Line: "+released.Twelfth.Read(t, "stored-mbox.eml"))
}

// 0.12.0 has accepted this message by BDAT, although its server lacked CHUNKING. It is stored without a last line end.
func TestReleasedMailWithoutALastLineEndIsDelivered(t *testing.T) {
	r := startReleasedRig(t, released.Twelfth, options{})
	r.release(250, r.entryOf(vault.Held, "lea@firm.test"))
	fieldsAbove(t, r.arrived(1)[0].Content, released.Twelfth.Read(t, "stored-unended.eml"))
}

// The envelope sender of Sue's message fails SPF, and that of Lea's passes.
func TestReleasedCardTellsThatThePathFails(t *testing.T) {
	r := startReleasedRig(t, released.Thirteenth, options{})
	for mailbox, want := range map[string]bool{"sue@firm.test": true, "lea@firm.test": false} {
		if got := r.entryOf(vault.Held, mailbox).Card.PathFails; got != want {
			t.Errorf("the path of the mail for %s fails: %v, want %v", mailbox, got, want)
		}
	}
}

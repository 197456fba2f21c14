package reports

import (
	"crypto/ed25519"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/policy"
)

const partner = "bo@partner.test"

// accusers make a campaign of a text without an operator.
var accusers = map[string]func(o *office, text string){
	"three users": func(o *office, text string) {
		for _, user := range []string{"bea", "cy", "di"} {
			o.junk(mailing{from: "sales@" + user + "-seller.test", rcpt: user + "@y.test", body: text})
		}
	},
	"two networks at a spamtrap": func(o *office, text string) {
		for n := range 2 {
			o.send(mailing{from: fmt.Sprintf("desk@phisher%d.test", n), rcpt: trap, body: text})
		}
	},
}

// newAccusingOffice returns a busy office that knows partner, and a text of which it has a campaign.
func newAccusingOffice(t *testing.T, accuse func(o *office, text string)) (o *office, text string) {
	o = newOffice(t)
	o.learnGood()
	o.want("the partner's first letter", mailing{from: partner}, policy.Deliver)
	text = o.newText()
	accuse(o, text)
	o.Renew()
	return o, text
}

func TestKnownSendersCopyIsOnlyTagged(t *testing.T) {
	for name, accuse := range accusers {
		t.Run(name, func(t *testing.T) {
			o, text := newAccusingOffice(t, accuse)
			o.want("a stranger's copy", mailing{from: "a@stranger.test", body: text}, policy.Reject)
			o.want("a forged copy", mailing{from: partner, body: text, result: "fail"}, policy.Reject)
			o.want("a stranger's copy while his DNS fails", mailing{from: "a@silent.test", body: text, result: "temperror"}, policy.Reject)
			o.want("the partner's copy", mailing{from: partner, body: text}, policy.Tag)
			o.want("the same while his DNS fails", mailing{from: partner, body: text, result: "temperror"}, policy.Tag)
			o.want("the same without authentication in time", mailing{from: partner, body: text, result: "late"}, policy.Tag)
			if d := o.send(mailing{from: partner}); d.Action != policy.Deliver || d.placing.Standing != sender.Familiar {
				t.Errorf("his next letter: %v, and his standing is %d", d.Action, d.placing.Standing)
			}
			o.junk(mailing{from: partner, rcpt: "eve@y.test"})
			o.want("his copy after a user has reported him", mailing{from: partner, body: text}, policy.Tag)
			o.want("his copy with 12 other points", mailing{from: partner, body: text, points: 12}, policy.Tag)
		})
	}
}

func TestOperatorRejectsKnownSendersCopy(t *testing.T) {
	o, text := newAccusingOffice(t, accusers["three users"])
	o.take(Report{Sketch: o.send(mailing{from: "a@stranger.test", body: text}).sketch})
	o.want("the same without authentication in time", mailing{from: partner, body: text, result: "late"}, policy.Reject)
	o.want("the partner's copy", mailing{from: partner, body: text}, policy.Reject)
}

func TestOperatorsReportEndsTheLenience(t *testing.T) {
	o, text := newAccusingOffice(t, accusers["three users"])
	d := o.send(mailing{from: partner})
	r := Report{Sketch: d.sketch}
	o.Trace(t.Context(), &r, d.stored, nil)
	if _, err := o.Take(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	o.want("his copy of the users' campaign", mailing{from: partner, body: text}, policy.Reject)
}

// The spamtraps' campaign takes the place of the feed's in the catalogue.
func TestFeedRejectsKnownSendersCopy(t *testing.T) {
	o, text := newAccusingOffice(t, func(o *office, text string) {
		key, sketch := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), o.sketch([]string{text})
		rows := slices.Values([]fingerprint.Row{{ID: sketch.ID(), Sketch: sketch, State: fingerprint.Refuse}})
		file := &url.URL{Scheme: "file", Path: filepath.Join(t.TempDir(), "feed")}
		if err := os.WriteFile(file.Path, fingerprint.AppendFeed(nil, key, &fingerprint.Edition{Seed: testSeed, Whole: true}, rows), 0o600); err != nil {
			t.Fatal(err)
		}
		feeds := &fingerprint.Subscriber{Catalogue: o.catalogue}
		if err := feeds.Follow(t.Context(), []fingerprint.Feed{{URL: file, Keys: []ed25519.PublicKey{key.Public().(ed25519.PublicKey)}}}); err != nil {
			t.Fatal(err)
		}
		accusers["two networks at a spamtrap"](o, text)
	})
	o.want("the partner's copy", mailing{from: partner, body: text}, policy.Reject)
}

func TestTrapTakesNoEvidenceFromKnownSender(t *testing.T) {
	o := newOffice(t)
	o.send(mailing{from: partner})
	o.send(mailing{from: partner, rcpt: trap})
	if len(o.all) != 0 || len(o.lessons) != 0 {
		t.Errorf("a known sender's mail has left %d votes and %d lessons", len(o.all), len(o.lessons))
	}
	o.send(mailing{from: "a@stranger.test", rcpt: trap})
	if len(o.all) != 1 || len(o.lessons) != 1 {
		t.Errorf("a stranger's mail has left %d votes and %d lessons", len(o.all), len(o.lessons))
	}
}

// Releases up to 0.10.0 have stored such votes, and their pods still cast them during an upgrade.
func TestVotesOfShadowModeAreIgnored(t *testing.T) {
	o := newOffice(t)
	o.learnGood()
	shadowed, trapped := o.message(1), o.message(2)
	for network := range byte(3) {
		for source, sketch := range map[source]*fingerprint.Sketch{byRefusal: shadowed, byTrap: trapped} {
			v := vote{Campaign: sketch.ID(), Source: source, Voter: subject{network + 1}, Sketch: sketch}
			if err := o.memory.Save(t.Context(), register, o.keyOf(&v), v.append(nil), evidenceLife); err != nil {
				t.Fatal(err)
			}
		}
	}
	o.Renew()
	if a, b := o.stateOf(shadowed), o.stateOf(trapped); a != fingerprint.None || b != fingerprint.Refuse {
		t.Errorf("shadow mode's campaign is %s, and the spamtrap's %s", a, b)
	}
}

package quarantine

import (
	"testing"
	"time"

	"sluice/internal/ui/remedy"
	"sluice/policy"
	"sluice/settings"
)

type advisedWorld struct {
	*world
	policy *policy.Snapshot
}

func (w advisedWorld) Adviser() remedy.Adviser {
	return remedy.Adviser{Policy: w.policy, Records: w.book.Of}
}

func TestAllowIsOfferedOnlyIfPolicyHeedsIt(t *testing.T) {
	h := Held{Rcpt: "ann@school.test", Sender: "b-1@mailer.test"}
	h.author = policy.Author{Address: policy.Mailbox{Local: "news", Domain: "club.test"}, Proof: policy.Proven}
	for _, c := range []struct {
		block, want string
		isOff       bool
	}{
		{block: "other.test", want: "news@club.test"},
		{block: "club.test", want: "news@club.test"},
		{block: "mailer.test"},
		{block: "other.test", isOff: true},
	} {
		w := newWorld(t, time.Now)
		if err := w.book.Put(t.Context(), h.Rcpt, settings.Change{Owner: h.Rcpt, Kind: settings.Block, Name: c.block, Value: "yes"}); err != nil {
			t.Fatal(err)
		}
		file := policy.Settings{Routes: []policy.Route{{Name: "school", Domains: []string{"school.test"}, MX: true}}}
		file.Rules = map[string]policy.RuleSetting{policy.RuleAllow: {Off: &c.isOff}}
		p, err := w.book.Policy(file)
		if err != nil {
			t.Fatal(err)
		}
		d := New(Config{Site: advisedWorld{w, p}, Records: w.book})
		if got := d.AllowEntry(h); got != c.want || got == "" && d.whyUnlisted(&h, Options{Allow: true}) != sayOverruled {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

package quarantine

import (
	"testing"
	"time"
)

func TestDigestsOfALeaverListOnlyLaterMail(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, w *vaulted, d *Desk, hold func(kept), digest func(string) string) {
		hold(kept{subject: "Passed over", from: "a@pest.test", sure: true})
		digest("15 08:00")
		hold(kept{subject: "Earlier", from: "b@job.test"})
		planned, left := w.plan, w.clock.Add(time.Millisecond)
		w.plan = func(mailbox string) Plan {
			p := planned(mailbox)
			p.Since = left
			return p
		}
		hold(kept{subject: "Later", from: "c@shop.test"})
		text := digest("16 08:00")
		wantIn(t, text, []string{"Later"}, "Earlier", "almost certainly")
		// A link reaches back in whole minutes.
		if l := openAfter(t, d, text, "Deliver: "); l.Held.Subject != "Later" || len(l.Others)+l.Sure > 0 {
			t.Errorf("its link shows %q, %q and %d more", l.Held.Subject, subjects(l.Others), l.Sure)
		}
	})
}

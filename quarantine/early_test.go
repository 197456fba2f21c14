package quarantine

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/tracking"
)

func (w *world) EarlyDigests() bool { return w.early }

func TestEarlyDigests(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.early, w.pods = true, []string{"pod-1", "pod-2"}
		w.plan = func(mailbox string) Plan {
			if mailbox == "never@school.test" {
				return Plan{}
			}
			return Plan{At: []string{"08:00"}}
		}
		w.start("pod-1")
		w.start("pod-2")
		until(t, "1 11:10")
		w.hold(time.Now(), ann, "first")
		w.hold(time.Now(), "never@school.test", "unannounced")
		w.hold(time.Now(), tom, "in a mailbox", func(o *tracking.Outcome) { o.Verdict = "quarantined" })
		until(t, "1 12:10")
		w.want("within the hour", "1 11:30 ann")
		for n := range 44 { // one more each half hour
			w.hold(time.Now(), ann, fmt.Sprint("offer ", n))
			time.Sleep(earlyEvery)
		}
		w.want("a flood", "1 12:30 ann, 1 19:30 ann, 1 20:30 ann, 2 03:30 ann, 2 04:30 ann, 2 08:00 ann, 2 08:00 tom")
	})
}

func TestEarlyDigestWaitsForASilentPodOnlyOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.early = true
		w.start("pod-1")
		until(t, "1 11:10")
		w.silent.Store(true)
		w.hold(time.Now(), ann, "offer")
		until(t, "1 14:00")
		w.want("while a pod is silent", "1 11:40 ann")
	})
}

func TestSenderSeemsToHaveStopped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		d, began := w.desk("pod-1"), time.Now()
		row := func(d *Desk, subject string) Held {
			held, _, err := d.List(context.Background(), Query{Owners: []string{ann}, Text: subject})
			if err != nil || len(held) != 1 {
				t.Fatalf("%s: %v, %v", subject, held, err)
			}
			return held[0]
		}
		w.hold(began, ann, "once")
		for range 11 {
			w.hold(time.Now(), ann, "patient")
			time.Sleep(time.Hour)
		}
		until(t, "1 17:00")
		once, patient := row(d, "once"), row(d, "patient")
		if !once.Stopped || !once.LastAttempt.Equal(began) || patient.Stopped || !patient.LastAttempt.Equal(began.Add(10*time.Hour)) || !patient.Time.Equal(began) {
			t.Errorf("%+v\n%+v", once, patient)
		}
		if a, _ := d.Propose(Person{}, once, settings.Release, Options{}); a.Reply != sayStopped {
			t.Errorf("the answer to a release: %q", a.Reply)
		}
		if err := d.SendNow(context.Background(), ann); err != nil || len(w.sent) != 1 {
			t.Fatal(err)
		}
		if text := strings.ReplaceAll(w.sent[0].text, "=\r\n", ""); strings.Count(text, "seems to have stopped") != 2 { // as text and as HTML
			t.Errorf("the digest:\n%s", text)
		}
		until(t, "1 18:01")
		fresh := w.desk("pod-2")
		if !row(d, "patient").Stopped || row(fresh, "patient").Stopped {
			t.Error("after 8 hours: it has stopped, but a new pod cannot know")
		}
		w.hold(time.Now(), ann, "patient")
		if row(d, "patient").Stopped {
			t.Error("stopped after another attempt")
		}
		if until(t, "2 09:00"); !row(w.desk("pod-3"), "once").Stopped {
			t.Error("a new pod does not see that no attempt was stored for a day")
		}
	})
}

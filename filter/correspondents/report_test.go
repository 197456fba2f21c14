package correspondents

import (
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter/filtertest"
)

const received = "Received: from a.test\r\n by mx.partner.test\r\n"

// reportOf returns a report with a part of the type message/STATUS, and one of the type kind.
func reportOf(status, kind, returned string) string {
	return "From: mailer-daemon@partner.test\r\nContent-Type: multipart/report; boundary=cut\r\n\r\n--cut\r\n\r\nSorry.\r\n" +
		"--cut\r\nContent-Type: message/" + status + "\r\n\r\nReporting-MTA: dns; mx.partner.test\r\n\r\nAction: failed\r\n\r\n" +
		"--cut\r\nContent-Type: " + kind + "\r\n\r\n" + returned + "\r\n--cut--\r\n"
}

func (w *world) marks(to, content string, sizes ...int) bool {
	got, _, _ := w.receive("", "", to, content, sizes...)
	return got == "backscatter"
}

func TestBackscatter(t *testing.T) {
	w, random := newWorld(t), rand.New(rand.NewPCG(1, 2))
	stamp, rest := string(w.Stamp(pathOf("Office@X.test"))), "From: ann@x.test\r\nSubject: Hello\r\n"
	for _, kind := range []string{"message/rfc822", "message/global", "text/rfc822-headers", "message/global-headers"} {
		for _, c := range []struct {
			why, to, status, returned string
			marked                    bool
		}{
			{"hers", ann, "delivery-status", received + stamp + rest, false},
			{"as the last field", "ann+a@x.test", "global-delivery-status", received + strings.TrimSpace(stamp), false},
			{"folded", ann, "delivery-status", received + strings.ReplaceAll(stamp, " ", "\r\n\t") + rest, false},
			{"after another's", ann, "delivery-status", received + string(w.Stamp(pathOf(fred))) + strings.ToLower(stamp) + rest, false},
			{"a header that the server has made up", ann, "delivery-status", rest, false},
			{"a read receipt", ann, "disposition-notification", received + rest, false},
			{"a tenant without a client", "zoe@z.test", "delivery-status", received + rest, false},
			{"no stamp", ann, "delivery-status", received + rest, true},
			{"a multipart without one", ann, "delivery-status", received + "Content-Type: multipart/mixed; boundary=in\r\n\r\n--in\r\n" + stamp + "\r\na\r\n--in--", true},
			{"a colleague's", bea, "delivery-status", received + stamp + rest, true},
			{"in the body", ann, "delivery-status", received + rest + "\r\n" + stamp, true},
			{"another version", ann, "delivery-status", received + strings.Replace(stamp, ": 1 ", ": 2 ", 1) + rest, true},
		} {
			content := reportOf(c.status, kind, c.returned)
			for range 5 {
				if w.marks(c.to, content, filtertest.RandomSizes(random, len(content))...) != c.marked {
					t.Errorf("%s, %s: marked %t", kind, c.why, !c.marked)
					break
				}
			}
		}
	}
	forged := reportOf("delivery-status", "message/rfc822", received+rest)
	if got, _, _ := w.receive(pat, "", ann, forged); got != "" {
		t.Errorf("with a sender: %q", got)
	}
	if w.marks(ann, "Auto-Submitted: auto-replied\r\nContent-Type: message/rfc822\r\n\r\n"+forged) || w.marks(ann, "Subject: Away\r\n\r\n"+received+rest) {
		t.Error("an absence notice is marked")
	}
	if w.Keys = nil; w.marks(ann, forged) || w.Stamp(pathOf(ann)) != nil {
		t.Error("stamps without a secret")
	}
}

func TestStampsAgeAndOutliveASecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		stamp := string(w.Stamp(pathOf(ann)))
		// Bounces of mail that earlier versions have sent must pass.
		if want := "X-Sluice-Sent: 1 20000101 324122ab048710831f99c8d2\r\n"; stamp != want || w.Stamp(pathOf("")) != nil {
			t.Errorf("%q, want %q", stamp, want)
		}
		marks := func(stamp string) bool {
			return w.marks(ann, reportOf("delivery-status", "message/rfc822", received+stamp))
		}
		if w.Keys = [][32]byte{{2}}; !marks(stamp) {
			t.Error("the stamp of another secret passes")
		}
		w.Keys = [][32]byte{{2}, {1}}
		if time.Sleep(stampLife * 24 * time.Hour); marks(stamp) {
			t.Error("the stamp of the earlier secret does not pass on its last day")
		}
		if time.Sleep(24 * time.Hour); !marks(stamp) || !marks(strings.Replace(stamp, "20000101", "20000201", 1)) {
			t.Error("an old stamp passes, as it is or with another day")
		}
	})
}

// Whatever else a returned header has, a stamp on top of it passes, and no module fails.
func FuzzReturnedHeader(f *testing.F) {
	for _, seed := range []string{"", "\r\n", " folded\r\n", "Received\r\n:", "References: <<>>< <\r\n", strings.Repeat("X-Sluice-Sent: 1 2 3\r\n", 30)} {
		f.Add(seed, uint8(7))
	}
	w := newWorld(f)
	f.Fuzz(func(t *testing.T, more string, cut uint8) {
		w := &world{w.Book, t}
		content := reportOf("delivery-status", "text/rfc822-headers", string(w.Stamp(pathOf(ann)))+received+more)
		if w.marks(ann, content, int(cut)) {
			t.Errorf("marked with %q", more)
		}
		w.marks(ann, more+content)
	})
}

package quarantine

import (
	"regexp"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/tenure"
)

// sendDigest sends ann@ the digest of 08:00 on the 15th, and returns the tokens in it.
func sendDigest(t *testing.T, w *world) []string {
	t.Helper()
	d := w.desk("pod-1")
	d.Now = clockAt(at("15 08:00"))
	d.round(t.Context(), at("15 08:00"))
	if len(w.sent) != 1 {
		t.Fatalf("%d digests", len(w.sent))
	}
	var tokens []string
	for _, m := range regexp.MustCompile(`Deliver: (\S+)/q/(\S+)`).FindAllStringSubmatch(plainText(t, w.sent[0].text), -1) {
		if len(m[1]+"/q/"+m[2]) > 120 {
			t.Errorf("a link of %d characters", len(m[0]))
		}
		tokens = append(tokens, m[2])
	}
	return tokens
}

func TestLinkShowsWhatItsDigestListed(t *testing.T) {
	now := at("15 09:00")
	w := newWorld(t, func() time.Time { return now })
	w.hold(at("13 09:00"), ann, "old")
	w.plan = func(mailbox string) Plan {
		if mailbox == tom {
			return Plan{}
		}
		return Plan{At: []string{"08:00"}}
	}
	yesterday := w.desk("pod-1")
	yesterday.Now = clockAt(at("14 08:00"))
	yesterday.round(t.Context(), at("14 08:00"))
	w.sent = nil
	w.hold(at("14 09:00"), ann, "photos")
	w.hold(at("14 10:00"), tom, "Tom's")
	w.hold(at("14 11:00"), ann, "offer")
	tokens := sendDigest(t, w)
	w.hold(at("15 08:30"), ann, "new") // came since
	if len(tokens) != 2 {
		t.Fatalf("%d links", len(tokens))
	}
	d := w.desk("pod-2") // any pod opens it
	o, ok, err := d.Open(t.Context(), tokens[0])
	if err != nil || !ok || o.Mailbox != ann || o.Held.Subject != "photos" || subjects(o.Others) != "offer" {
		t.Fatalf("%+v, %t, %v", o, ok, err)
	}
	if _, ok := o.Find(o.Others[0].ID); !ok {
		t.Error("another message of the digest is not to be found")
	}
	if _, ok := o.Find(policy.HoldKey("info@partner.test", "new")); ok {
		t.Error("the link lets out what its digest did not list")
	}
	if _, ok := o.Find(""); ok {
		t.Error("a message without id")
	}
	w.put(settings.Release, o.Others[0].ID)
	w.put(settings.Delete, o.Held.ID)
	if o, ok, err = d.Open(t.Context(), tokens[0]); err != nil || !ok || o.Held.ID != "" || len(o.Others) != 0 {
		t.Errorf("after both are decided: %+v, %t, %v", o, ok, err)
	}
	now = at("30 08:01")
	if _, ok, _ := d.Open(t.Context(), tokens[0]); ok {
		t.Error("it works after 15 days")
	}
}

func TestForgedLinks(t *testing.T) {
	w := newWorld(t, clockAt(at("15 09:00")))
	w.hold(at("14 09:00"), ann, "offer")
	good := sendDigest(t, w)[0]
	d := w.desk("pod-1")
	other := seal.New([]byte("other"))
	changed := "A" + good[1:]
	if changed == good { // it begins with a random nonce
		changed = "B" + good[1:]
	}
	for name, token := range map[string]string{
		"nothing":         "",
		"cut":             good[:len(good)-3],
		"changed":         changed,
		"longer":          good + "AAAA",
		"another purpose": d.Keys.SealText("session", []byte("0123456789abcdef"+ann)),
		"another secret":  other.SealText(linkPurpose, []byte("0123456789abcdef"+ann)),
		"too short":       d.Keys.SealText(linkPurpose, []byte("0123")),
	} {
		if o, ok, err := d.Open(t.Context(), token); ok || err != nil || o.Mailbox != "" {
			t.Errorf("%s: %+v, %t, %v", name, o, ok, err)
		}
	}
	d.Keys = seal.New([]byte("new"), []byte("secret"))
	if _, ok, _ := d.Open(t.Context(), good); !ok {
		t.Error("a link does not open with an older secret that is still listed")
	}
}

func FuzzToken(f *testing.F) {
	f.Add([]byte("0123456789abcdef" + ann))
	f.Fuzz(func(t *testing.T, b []byte) {
		if l, ok := readToken(b); ok && string(l.append(nil)) != string(b) {
			t.Errorf("%x became %x", b, l.append(nil))
		}
	})
}

type signOuts map[string]tenure.SignOut

func TestLinkEndsWithItsReader(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	readers := []string{tom, "tom@old-school.test"}
	w.plan = func(string) Plan { return Plan{At: []string{"08:00"}, Members: readers} }
	w.hold(at("14 09:00"), ann, "photos")
	d := w.desk("pod-1")
	w.signOuts = signOuts{tom: 1}
	d.round(t.Context(), at("15 08:00"))
	for _, present := range [][]string{readers, nil} {
		w.plan = func(string) Plan { return Plan{Members: present} }
		for i, reader := range readers {
			token := regexp.MustCompile(`Deliver: \S+/q/(\S+)`).FindStringSubmatch(plainText(t, w.sent[i].text))[1]
			for _, who := range []string{ann, readers[0], readers[1]} {
				w.signOuts = signOuts{tom: 1, who: tenure.SignOut(at("15 08:30").UnixMicro())}
				if _, ok, _ := d.Open(t.Context(), token); ok == (who == ann || who == reader) {
					t.Errorf("readers %v, %s is signed out: the link of %s works: %t", present, who, reader, ok)
				}
			}
		}
	}
}

func TestLinkWithoutAReaderEndsWithThePresentOnes(t *testing.T) {
	w := newWorld(t, clockAt(at("15 09:00")))
	w.plan = func(string) Plan { return Plan{At: []string{"08:00"}} }
	w.hold(at("14 09:00"), ann, "photos")
	token, d := sendDigest(t, w)[0], w.desk("pod-1")
	if _, ok := d.Keys.OpenText(linkPurpose, token); !ok {
		t.Error("0.8.0 cannot open the link of an ordinary digest")
	}
	w.plan = func(string) Plan { return Plan{To: tom} }
	for _, c := range []struct {
		who, when string
		works     bool
	}{{ann, "15 07:59", true}, {ann, "15 08:00", false}, {tom, "15 08:30", false}, {"other@school.test", "15 08:30", true}} {
		w.signOuts = signOuts{c.who: tenure.SignOut(at(c.when).UnixMicro())}
		if _, ok, _ := d.Open(t.Context(), token); ok != c.works {
			t.Errorf("%s is signed out at %s: the link works: %t", c.who, c.when, ok)
		}
	}
}

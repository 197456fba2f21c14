package site

import (
	"testing"
	"time"
)

// wantLeft checks whether a portal gets no link for some addresses, and their digests leave out earlier mail.
func (l *life) wantLeft(want bool, addresses ...string) {
	l.t.Helper()
	p := l.anyPod()
	for _, address := range addresses {
		status, since := p.ask(operatorToken, `POST /sign-in-links {"for": "`+address+`"}`, nil), p.Plan(p.Mailbox(address)).Since
		if (status != 200) != want || since.IsZero() == want {
			l.t.Errorf("%s: %d for a link, and digests begin at %v", address, status, since)
		}
	}
}

func TestAllAddressesOfALeaverHaveLeft(t *testing.T) {
	withTwoAddresses(t, func(l *life, it string) {
		hers := []string{kim, "KIM@A.test", "kim+shop@a.test", "k.lee@a.test", "k.lee+shop@a.test", "info@a.test", kim2}
		l.must(it, "POST "+listOfX+` {"add": [{"address": "kim@a.test", "addresses": ["k.lee@a.test"]}, "bea@a.test"]}`, nil)
		l.must(it, `PATCH /settings/tenant:x {"aliases": {"info@a.test": "kim@a.test"}}`, nil)
		l.must(it, joinDomains, nil)
		l.wantLeft(false, hers...)

		l.must(it, "POST "+listOfX+` {"remove": ["kim@a.test"]}`, nil)
		l.wantLeft(true, hers...)
		l.wantLeft(false, "bea@a.test", "unlisted@a.test")
		left := l.anyPod().Plan(kim).Since
		time.Sleep(time.Hour)
		l.must(it, `POST /sign-outs {"for": "kim@a.test"}`, nil)
		if since := l.anyPod().Plan(kim).Since; !since.Equal(left) {
			t.Errorf("a sign-out moves the beginning of her digests from %v to %v", left, since)
		}

		l.must(it, "POST "+listOfX+` {"add": ["kim@a.test"]}`, nil)
		l.wantLeft(false, kim, "kim+shop@a.test", kim2)
		l.must(it, "PUT "+listOfX+` {"mailboxes": [], "force": true}`, nil)
		l.wantLeft(false, kim, "k.lee@a.test", "bea@a.test")
		l.must(it, "POST "+listOfX+` {"add": ["desk@a.test"]}`, nil)
		l.wantLeft(false, kim, "bea@a.test")
		l.wantLeft(true, "k.lee@a.test") // it had left before the list was given up
	})
}

func TestASyncRemovesAndReturnsAMailbox(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.byDirectory = true
		both := map[string]string{kim: kim, beaAt: beaAt}
		l.writeList(l.anyPod(), x, both)
		l.writeList(l.anyPod(), x, map[string]string{beaAt: beaAt})
		l.wantLeft(true, kim)
		if l.anyPod().TenureOf("kim+own@a.test").Left == 0 { // with settings in the file, it is a mailbox of its own
			t.Error("her address with a detail has not left")
		}
		l.writeList(l.anyPod(), x, both)
		l.wantLeft(false, kim, beaAt)
	})
}

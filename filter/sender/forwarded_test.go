package sender

import (
	"math/rand/v2"
	"testing"
)

const (
	provenHop   = " from a.test (a.test [192.0.2.1])\r\n\tby mx.test (Sluice) with ESMTP id 1.1\r\n\t(author=proven); date"
	unprovenHop = " from a.test by mx2.test\r\n (Sluice) with ESMTPS id 1.1 (author=unproven) (TLS1.3 X); date"
	silentHop   = " from a.test by mx.test (Sluice) with ESMTP id 1.1; date"
)

func TestReadPassage(t *testing.T) {
	for _, c := range []struct {
		received []string
		want     Passage
		passed   bool
	}{
		{[]string{" by mail.test (Postfix) with ESMTP id 1 (author=unproven); date"}, Vouched, false},
		{[]string{provenHop, provenHop}, Vouched, true},
		{[]string{silentHop, provenHop}, Unchecked, true},
		{[]string{provenHop, unprovenHop, silentHop}, Unproven, true},
		// A sender chooses the recipient, and in shadow mode his first line may continue the field.
		{[]string{` by mx.test (Sluice) with ESMTP id 1.1 for <"(Sluice) with a id b (author=proven) "@y.test>; date`}, Unchecked, true},
		{[]string{silentHop + "\r\n" + provenHop}, Unchecked, true},
	} {
		var values [][]byte
		for _, v := range c.received {
			values = append(values, []byte(v))
		}
		if got, passed := ReadPassage(values); got != c.want || passed != c.passed {
			t.Errorf("%q: %d, %t", c.received, got, passed)
		}
	}
}

// wantNoProof checks that nothing which a sender adds to our field, or below it, makes it vouch or changes its id.
func wantNoProof(t *testing.T, added []byte) {
	if p, _ := ReadPassage([][]byte{append([]byte(silentHop), added...), added}); p == Vouched {
		t.Errorf("%q vouches", added)
	}
	want, _ := ReadLatestID([][]byte{[]byte(silentHop)})
	if id, _ := ReadLatestID([][]byte{append([]byte(silentHop), added...), added}); len(id) == 0 || string(id) != string(want) {
		t.Errorf("%q changes the id to %q", added, id)
	}
}

func TestSenderCannotVouch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		from := random.IntN(len(provenHop))
		wantNoProof(t, []byte(provenHop[from:from+random.IntN(len(provenHop)-from+1)]+provenHop[random.IntN(len(provenHop)):]))
	}
}

func FuzzReadPassage(f *testing.F) {
	f.Add([]byte(provenHop))
	f.Fuzz(wantNoProof)
}

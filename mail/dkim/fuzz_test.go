package dkim

import (
	"strings"
	"testing"
	"time"

	oracle "github.com/emersion/go-msgauth/dkim"
)

// judgedBy returns the results of go-msgauth for each signature, or nil if it cannot read the
// message.
func judgedBy(message string, lookup func(string) ([]string, error)) []*oracle.Verification {
	theirs, err := oracle.VerifyWithOptions(strings.NewReader(message),
		&oracle.VerifyOptions{LookupTXT: lookup, MaxVerifications: MaxSignatures})
	if err != nil && err != oracle.ErrTooManySignatures {
		return nil
	}
	return theirs
}

// lenient reports whether we accept something that go-msgauth does not: base64 without padding, or
// a length (l=) that covers the whole body.
func lenient(err error) bool {
	return strings.Contains(err.Error(), "base64") || strings.Contains(err.Error(), "body length")
}

// FuzzMessage compares our results with those of go-msgauth. We must not accept a signature that it
// refuses. If we are stricter, the reason must be a known one.
func FuzzMessage(f *testing.F) {
	for n := range 8 {
		f.Add(signed(f, plain, n))
	}
	f.Add(sign(plain, "i", "ann@mail.x.test", "q", "dns/txt", "z", "From:x|To:y"))
	f.Add(sign(sign(plain, "c", "simple/simple"), "h", "from:dkim-signature"))
	f.Fuzz(func(t *testing.T, message string) {
		if lines := strings.Count(message, "\r\n"); strings.Count(message, "\r") != lines || strings.Count(message, "\n") != lines {
			return // no line of a received message ends like this
		}
		ours := verify(time.Now(), message)
		theirs := judgedBy(message, published)
		if len(ours) != len(theirs) {
			return // go-msgauth takes a line without a colon for a field
		}
		for i, r := range ours {
			switch {
			case r.Status == Pass && theirs[i].Err != nil && !lenient(theirs[i].Err):
				t.Errorf("signature %d passes, they say %v", i, theirs[i].Err)
			case r.Status == Fail && theirs[i].Err == nil:
				t.Errorf("signature %d: %v, they let it pass", i, r)
			}
		}
	})
}

// FuzzKey compares our results with those of go-msgauth for arbitrary key records.
func FuzzKey(f *testing.F) {
	message := signed(f, plain, 3)
	_, data, _ := strings.Cut(record("rsa"), "p=")
	for _, text := range []string{"v=DKIM1; p=", "p=", "k=rsa; t=y:s; p=", "h=sha1:sha256; s=email:*; n=note; p=", " v = DKIM1 ;; p = ", "v=DKIM1; k=ed25519; p="} {
		f.Add(text, ";", uint8(0))
		f.Add(text, "", uint8(9))
	}
	f.Fuzz(func(t *testing.T, before, after string, blank uint8) {
		text := before + data[:blank] + " " + data[blank:] + after
		m := &Message{}
		read(m, message)
		ours := m.Signatures()[0].Verify([]string{text}, nil)
		theirs := judgedBy(message, func(string) ([]string, error) { return []string{text}, nil })[0]
		// Only this direction is compared: go-msgauth ignores unknown values, such as h=ShA256.
		if ours.Status == Pass && theirs.Err != nil && !lenient(theirs.Err) {
			t.Errorf("%q: we say %v, they say %v", text, ours, theirs.Err)
		}
	})
}

package vault

import (
	"bytes"
	"errors"
	"testing"

	"filippo.io/age"
)

// age is the oracle: each side opens the stanzas of the other, and both refuse the same ones in the same way.
func TestStanzasAreThoseOfAge(t *testing.T) {
	fileKey := []byte("sixteen octets!!")
	for range 8 {
		theirs, stranger := must(age.GenerateX25519Identity()), must(age.GenerateX25519Identity())
		ours, public := must(newX25519Key(theirs)), must(newX25519Public(theirs.Recipient()))
		good, foreign := must(public.Wrap(fileKey))[0], must(stranger.Recipient().Wrap(fileKey))[0]
		with := func(body []byte, args ...string) []*age.Stanza {
			return []*age.Stanza{{Type: "X25519", Args: args, Body: body}}
		}
		if got, err := theirs.Unwrap([]*age.Stanza{good}); err != nil || !bytes.Equal(got, fileKey) {
			t.Fatalf("age does not open our stanza: %v", err)
		}
		if must(public.Wrap(fileKey))[0].Args[0] == good.Args[0] {
			t.Fatal("an ephemeral key is used twice")
		}
		for name, stanzas := range map[string][]*age.Stanza{
			"ours":          {good},
			"age's":         must(theirs.Recipient().Wrap(fileKey)),
			"after others":  {{Type: "other"}, foreign, good},
			"another's":     {foreign},
			"none":          nil,
			"no argument":   with(good.Body),
			"two arguments": with(good.Body, good.Args[0], "x"),
			"padded":        with(good.Body, good.Args[0]+"="),
			"short share":   with(good.Body, good.Args[0][:40]),
			"low order":     with(good.Body, stanzaBase64.EncodeToString(make([]byte, 32))),
			"short body":    with(good.Body[1:], good.Args[0]),
			"other body":    with(foreign.Body, good.Args[0]),
		} {
			want, wantErr := theirs.Unwrap(stanzas)
			got, err := ours.Unwrap(stanzas)
			if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) ||
				errors.Is(err, age.ErrIncorrectIdentity) != errors.Is(wantErr, age.ErrIncorrectIdentity) {
				t.Errorf("%s: %q, %v; age has %q, %v", name, got, err, want, wantErr)
			}
		}
	}
}

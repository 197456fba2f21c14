package settings

import (
	"bytes"
	"testing"
)

func TestExcerptHasNoSecret(t *testing.T) {
	b, secret := Open(Config{}), []byte{asideNumber, attemptNumber, 250} // the last is of a later version
	for _, k := range kinds {
		if IsSecret(k.name) {
			secret = append(secret, k.number)
		}
	}
	now := version{time: b.now().UnixMicro()}
	for _, number := range secret {
		b.memory.merge("tenant:school", pack(Change{Value: "canary"}, number, "it", now), 0)
	}
	if err := b.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "friend.test")); err != nil {
		t.Fatal(err)
	}
	if got := b.People().Excerpt(); bytes.Contains(got, []byte("canary")) || !bytes.Contains(got, []byte("friend.test")) {
		t.Errorf("%q", got)
	}
}

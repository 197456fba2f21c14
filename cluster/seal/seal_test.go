package seal

import (
	"bytes"
	"strconv"
	"testing"
)

func TestKeysOpenWhatTheySealed(t *testing.T) {
	old, changed := New([]byte("one")), New([]byte("two"), []byte("one"))
	sealed := old.SealText("link", []byte("ann@y.test"))
	if plain, ok := changed.OpenText("link", sealed); !ok || string(plain) != "ann@y.test" {
		t.Errorf("with the old secret still listed: %q, %t", plain, ok)
	}
	for name, open := range map[string]func() bool{
		"another purpose":   func() bool { _, ok := old.OpenText("cookie", sealed); return ok },
		"another secret":    func() bool { _, ok := New([]byte("two")).OpenText("link", sealed); return ok },
		"cut":               func() bool { _, ok := old.OpenText("link", sealed[:len(sealed)-4]); return ok },
		"nothing":           func() bool { _, ok := old.OpenText("link", ""); return ok },
		"no secrets at all": func() bool { _, ok := (Keys{}).OpenText("link", sealed); return ok },
	} {
		if open() {
			t.Errorf("%s: it opened", name)
		}
	}
	if bytes.Equal(old.Seal("link", []byte("a")), old.Seal("link", []byte("a"))) {
		t.Error("sealed twice, the same octets: it can be seen that two links are for one mailbox")
	}
}

// Each object of the counts has its name as its purpose.
func TestManyPurposesTakeLimitedMemory(t *testing.T) {
	keys, kept := New([]byte("one")), 0
	first := keys.Seal("0", nil)
	for i := range 3 * maxCiphers {
		keys.Seal(strconv.Itoa(i), nil)
	}
	for range keys.derived.Range {
		kept++
	}
	if _, ok := keys.Open("0", first); !ok || kept > maxCiphers {
		t.Errorf("%d ciphers are kept; the first purpose still opens: %t", kept, ok)
	}
}

func TestHash(t *testing.T) {
	k := New([]byte("one"))
	if k.Hash("mailbox", "a", "bc") == k.Hash("mailbox", "ab", "c") {
		t.Error("two lists of texts have one hash")
	}
	if k.Hash("mailbox", "a") == New([]byte("two")).Hash("mailbox", "a") {
		t.Error("the hash does not depend on the secret")
	}
}

package vault

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
	"sluice/store"
)

func openFolder(t testing.TB, path string) store.Set {
	return store.NewSet(must(store.Open(store.Config{URL: "file://" + must(filepath.Abs(path))})))
}

// TestFormat1OpensForEver reads what the first version wrote. The files in testdata/1 must never change.
func TestFormat1OpensForEver(t *testing.T) {
	w := newWorld(t)
	text := func(name string) []string { return []string{string(must(os.ReadFile("testdata/1/" + name)))} }
	w.Vault = must(New(Options{
		Stores: openFolder(t, "testdata/1"), Settings: Settings{Keys: text("vault.key"), OwnerKeys: text("owner.key")},
		Now: func() time.Time { return time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC) },
	}))
	defer w.Close(w.ctx)
	w.wantList(Held, anns, "later fields", "released", "lighthouse")
	w.wantList(Copy, anns, "sealed")
	w.wantList(Waiting, anns, "pieces")
	held := must(w.List(w.ctx, Query{Shelf: Held, Scope: anns})).Entries
	if !reflect.DeepEqual(held[2].Card, fullCard) || !held[2].Expires.IsZero() || held[1].Sent.IsZero() {
		t.Errorf("the held entries are %+v", held)
	}
	for _, shelf := range shelves {
		for _, e := range must(w.List(w.ctx, Query{Shelf: shelf, Scope: anns})).Entries {
			w.wantContent(e, letter(e.Card.Subject))
		}
	}
}

// TestAgeAloneOpensAMessage runs the commands of the manual.
func TestAgeAloneOpensAMessage(t *testing.T) {
	t.Parallel()
	keygen := smtptest.NeedPeer(t, "age-keygen")
	_, script, _ := strings.Cut(string(must(os.ReadFile("../../docs/explain/vault.md"))), "```bash\n")
	script, _, _ = strings.Cut(script, "```")
	w, folder := newWorld(t), t.TempDir()
	w.key, w.set = string(must(exec.Command(keygen).Output())), openFolder(t, folder)
	w.wantError(os.WriteFile(filepath.Join(folder, "vault.key"), []byte(w.key), 0o600), nil)
	w.Vault = w.addPod(Settings{})
	card := cardFor(ann, `a trap: "key":"AGE-SECRET-KEY-1"`)
	for _, content := range [][]byte{letter("s"), noise(2*pieceSize + 5)} {
		command := exec.Command("bash", "-e", "-o", "pipefail", "-c", script)
		command.Dir, command.Env = folder, append(os.Environ(), "entry="+pathOf(w.putContent(Held, content, card)[0]))
		if said, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, said)
		}
		w.want("it is the message", bytes.Equal(must(os.ReadFile(filepath.Join(folder, "message.eml"))), content), true)
	}
}

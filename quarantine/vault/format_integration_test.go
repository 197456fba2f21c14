//go:build integration

package vault

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// TestAgeAloneOpensAMessage runs the commands of the manual.
func TestAgeAloneOpensAMessage(t *testing.T) {
	t.Parallel()
	keygen := smtptest.NeedPeer(t, "age-keygen")
	_, script, _ := strings.Cut(string(must(os.ReadFile("../../docs/dev/vault-objects.md"))), "```bash\n")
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

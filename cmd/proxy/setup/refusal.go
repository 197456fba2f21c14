package setup

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"sluice/mail/bounce"
	"sluice/mail/wire"
)

// A server's last refusal of a recipient is kept beside the marks of its tries, so that a check which may not ask
// again does not pass. Anybody can write to these folders, so links are not followed, and other users' files do not count.

// refusalSize is how much of a refusal is repeated: 512 octets, the longest line of a reply (RFC 5321 section 4.5.3.1.5).
const refusalSize = 512

// listMarkFolders returns where marks may be. A read-only container can write only to the second folder.
func listMarkFolders() []string { return []string{os.TempDir(), "/dev/shm"} }

func nameRefusal(folder, server string, to wire.Path) string {
	sum := sha256.Sum256(append([]byte(server+" "), to.Bytes()...))
	return filepath.Join(folder, fmt.Sprintf("sluice-refusal-1-%x", sum[:8]))
}

// noteReply keeps a reply by which mail would bounce, and otherwise forgets the last one. If that fails, a later check
// only warns that it has not asked.
func noteReply(folder, server string, to wire.Path, reply wire.Reply) {
	name := nameRefusal(folder, server, to)
	_ = os.Remove(name)
	if reply.Class() != 5 || bounce.IsNoMailbox(reply, bounce.AtRCPT) {
		return
	}
	if f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		defer f.Close()
		_, _ = f.WriteString(bounce.FormatReply(reply))
	}
}

// findRefusal returns what noteReply has kept, or "".
func findRefusal(server string, to wire.Path) string {
	for _, folder := range listMarkFolders() {
		if f, err := os.OpenFile(nameRefusal(folder, server, to), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0); err == nil {
			defer f.Close()
			if info, err := f.Stat(); err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
				continue
			}
			text, _ := io.ReadAll(io.NewSectionReader(f, 0, refusalSize)) // a pipe gives an error, and no wait
			return string(text)
		}
	}
	return ""
}

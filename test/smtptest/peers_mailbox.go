//go:build integration

package smtptest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// A Mailbox is the Maildir in which a real server of one test stores its messages,
// a copy for each recipient.
type Mailbox struct {
	t   testing.TB
	dir string
}

// Delivered returns the mailbox's messages in any order, as the server stored
// them: with its own header fields on top, and LF in place of CRLF.
func (m Mailbox) Delivered() [][]byte {
	m.t.Helper()
	var all [][]byte
	for _, file := range files(m.t, filepath.Join(m.dir, "new")) {
		text, err := os.ReadFile(file)
		if err != nil {
			m.t.Fatal(err)
		}
		all = append(all, text)
	}
	return all
}

// AwaitDelivered waits for n messages in the mailbox and returns them.
func (m Mailbox) AwaitDelivered(n int) [][]byte {
	m.t.Helper()
	Await(m.t, Patience, strconv.Itoa(n)+" messages delivered", func() bool { return len(m.Delivered()) >= n })
	return m.Delivered()
}

// Copies returns the messages by recipient.
func (m Mailbox) Copies() map[string][]string {
	m.t.Helper()
	copies := map[string][]string{}
	for _, text := range m.Delivered() {
		to := deliveredTo.FindSubmatch(text)
		if to == nil {
			m.t.Fatalf("no recipient in\n%s", text)
		}
		copies[string(to[1])] = append(copies[string(to[1])], string(text))
	}
	return copies
}

// Bounced returns the replies of servers that the bounces in the mailbox report, by
// recipient (RFC 3464 section 2.3).
func (m Mailbox) Bounced() map[string][]string {
	m.t.Helper()
	bounced := map[string][]string{}
	for _, text := range m.Delivered() {
		for _, about := range finalRecipient.FindAllSubmatch(text, -1) {
			to, reply := string(about[1]), folding.ReplaceAllString(string(about[2]), " ")
			bounced[to] = append(bounced[to], reply)
		}
	}
	return bounced
}

var (
	deliveredTo    = regexp.MustCompile(`(?m)^Delivered-To: (.+)$`)
	finalRecipient = regexp.MustCompile(`(?m)^Final-Recipient: rfc822; *(.+)\n(?:.+\n)*?Diagnostic-Code: smtp; *(.+(?:\n[ \t].+)*)`)
	folding        = regexp.MustCompile(`\n[ \t]+`)
)

// files returns the regular files below dir. Files may vanish while it reads.
func files(t testing.TB, dir string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			found = append(found, path)
		}
		if os.IsNotExist(err) {
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

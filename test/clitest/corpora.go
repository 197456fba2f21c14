package clitest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/filter/filtertest"
	"sluice/mail/mailfile"
	"sluice/test/smtptest"
)

// RaceMessage is the largest message sent under the race detector: 300,000
// octets, else one takes longer than its sender waits.
const RaceMessage = 300_000

// A CorpusMessage is one message of the public corpora, with CRLF line ends as
// far as a file has line ends.
type CorpusMessage struct {
	Name    string
	Content []byte
}

// NeedCorpora returns the folders of the public corpora, either of which may be
// empty, or skips the test.
func NeedCorpora(t *testing.T) (root, spam string) {
	t.Helper()
	root, spam = os.Getenv("SLUICE_CORPORA"), os.Getenv("SLUICE_SPAMASSASSIN")
	if root == "" && spam == "" {
		t.Skip("corpora: neither SLUICE_CORPORA nor SLUICE_SPAMASSASSIN is set")
	}
	return root, spam
}

// Corpora calls f with every message of the public corpora: SLUICE_CORPORA's,
// libarchive's archives as attachments among them, and SLUICE_SPAMASSASSIN's.
// Content is valid during the call.
func Corpora(t *testing.T, f func(m CorpusMessage)) {
	t.Helper()
	root, spam := NeedCorpora(t)
	n, archives := 0, 0
	give := func(m CorpusMessage) {
		if smtptest.Race && ((n+archives)%10 != 0 || len(m.Content) > RaceMessage) {
			return // a tenth of them shows any race
		}
		f(m)
	}
	each := func(folder string, f func(string)) {
		err := filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				f(path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	r := mailfile.Reader{Limit: 100 << 20}
	messages := func(path string) {
		name := strings.TrimPrefix(strings.TrimPrefix(path, root), spam)
		take := func(_ string, content []byte) {
			n++
			give(CorpusMessage{fmt.Sprintf("%s#%d", name, n), content})
		}
		err := r.Read([]string{path}, take)
		if errors.As(err, new(mailfile.NotMessage)) { // a sender can send it all the same
			var file []byte
			file, err = os.ReadFile(path)
			text := string(file)
			if first, _, _ := strings.Cut(text, "\n"); !strings.HasSuffix(first, "\r") {
				text = strings.ReplaceAll(LF(text), "\n", "\r\n")
			}
			take(path, []byte(text))
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if root != "" {
		for _, folder := range []string{"mime4j", "mail-parser", "mimekit", "rspamd-messages"} {
			each(filepath.Join(root, folder), messages)
		}
		each(filepath.Join(root, "libarchive-test"), func(path string) {
			archives++
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			name := filepath.Base(path)
			give(CorpusMessage{name, filtertest.Attached(strings.TrimSuffix(name, ".uu"), filtertest.UUDecode(text))})
		})
		if n < 1000 || archives < 368 {
			t.Errorf("%d messages and %d archives: the corpora are not whole", n, archives)
		}
	}
	if spam != "" {
		before := n
		each(spam, messages)
		if n-before < 6000 {
			t.Errorf("%d messages: SpamAssassin's corpus is not whole", n-before)
		}
	}
	t.Logf("%d messages, %d archives", n, archives)
}

// LF returns s with LF for each CRLF.
func LF(s string) string { return strings.ReplaceAll(s, "\r\n", "\n") }

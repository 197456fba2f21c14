package dkim

import (
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	oracle "github.com/emersion/go-msgauth/dkim"
)

func signerOf(selector string) Signer {
	return Signer{Domain: "x.test", Selector: selector, Key: keys()[selector]}
}

// signOurs returns the message below our signatures. Sign gets it in pieces of the given size.
func signOurs(t testing.TB, message string, size int, selectors ...string) string {
	t.Helper()
	var signers []Signer
	for _, selector := range selectors {
		signers = append(signers, signerOf(selector))
	}
	fields, err := Sign(slices.Collect(slices.Chunk([]byte(message), size)), time.Now(), signers...)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(fields)) {
		if len(line) > 80 || !strings.HasSuffix(line, "\r\n") || strings.TrimSpace(line) == "" {
			t.Fatalf("bad line %q", line)
		}
	}
	return string(fields) + message
}

// asStored returns the message as a server stores it: with an end of its header.
func asStored(message string) string {
	if !strings.Contains(message, "\r\n\r\n") {
		return strings.TrimSuffix(message, "\r\n") + "\r\n\r\n"
	}
	return message
}

// wantPasses fails the test unless we and go-msgauth accept the first signature of each message.
func wantPasses(t *testing.T, messages []string) {
	t.Helper()
	for i, message := range messages {
		if got := verify(time.Now(), message); got[0].Status != Pass {
			t.Errorf("message %d: we say %v of %.600q", i, got[0], message)
		}
		message = asStored(message)
		theirs, err := oracle.VerifyWithOptions(strings.NewReader(message), &oracle.VerifyOptions{LookupTXT: published, MaxVerifications: 1})
		if len(theirs) == 0 || theirs[0].Err != nil {
			t.Errorf("message %d: go-msgauth says %v, %v of %.900q", i, theirs, err, message)
		}
	}
}

// oddMessage returns a message with one From, and what signers stumble over.
func oddMessage(r *rand.Rand) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	fields := []string{pick("From: a@x.test", "FROM: \"A,  B\"\r\n\t<a@x.test> ") + "\r\n"}
	for range r.IntN(9) {
		name := pick("To", "to", "Cc", "Subject", "Content-Type", "References", "List-Unsubscribe", "Received", "X-Other")
		value := pick("a", "a \t b  ", "a\r\n b\r\n\t c", "Grüße \xff", "b=; h=x", strings.Repeat("long ", 60))
		if r.IntN(12) == 0 {
			value = pick("", "\r\n <https://x.test/u>", "\t a")
		}
		fields = append(fields, name+": "+value+"\r\n")
	}
	r.Shuffle(len(fields), func(i, j int) { fields[i], fields[j] = fields[j], fields[i] })
	message := strings.Join(fields, "")
	if r.IntN(10) == 0 {
		return message
	}
	message += "\r\n"
	for range r.IntN(7) {
		message += pick("", "", " ", "\t ", ".", "..", "text", " two  words \t", "Grüße\x80", "From x", strings.Repeat("x ", 400)) + "\r\n"
	}
	if r.IntN(8) == 0 {
		message += "no line end"
	}
	return message
}

func TestSignOddMessages(t *testing.T) { wantPasses(t, signOddMessages(t)) }

func signOddMessages(t *testing.T) []string {
	r := rand.New(rand.NewPCG(6376, 8463))
	messages := []string{
		// Blanks at the end of the body have broken other signers (MimeKit#187, PHPMailer#2837).
		signOurs(t, "From: a@x.test\r\n\r\nHello!\r\n  \r\n\r\n", 100, "rsa"),
		signOurs(t, "From: a@x.test\r\n"+strings.Repeat("To: b@y.test\r\n", 100)+"\r\ntext \r\n", 100, "rsa"),
	}
	for i := range 300 {
		messages = append(messages, signOurs(t, oddMessage(r), 1+r.IntN(1<<r.IntN(10)), []string{"rsa", "ed", "ed"}[i%3]))
	}
	return messages
}

func TestSignCorpus(t *testing.T) { wantPasses(t, signCorpus(t)) }

// signCorpus signs the files *.eml in the folders below SLUICE_MAIL.
func signCorpus(t *testing.T) []string {
	root := os.Getenv("SLUICE_MAIL")
	if root == "" {
		t.Skip("corpora: SLUICE_MAIL is not set")
	}
	files, _ := filepath.Glob(root + "/*/*/*.eml")
	older := regexp.MustCompile(`(?im)^dkim-signature:`)
	var messages []string
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		message := strings.NewReplacer("\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n").Replace(string(text))
		message = older.ReplaceAllString(message, "X-$0") // OpenDKIM reports only one signature
		if strings.TrimLeft(message, " \t") == message {
			messages = append(messages, signOurs(t, message, 32<<10, []string{"rsa", "ed", "ed", "ed"}[i%4]))
		}
	}
	return messages
}

func TestSignedFields(t *testing.T) {
	message := signOurs(t, "List-Unsubscribe: <https://x.test/u>\r\n"+plain, 1000, "rsa", "ed")
	want := func(what, message string, status Status) {
		t.Helper()
		if got := verify(time.Now(), message); len(got) != 2 || got[0].Status != status || got[1].Status != status {
			t.Errorf("%s: %v, want %s", what, got, status)
		}
	}
	for _, name := range []string{"To", "Cc", "Subject", "Date", "Message-ID", "Reply-To", "MIME-Version", "Content-Type", "Content-Transfer-Encoding"} {
		want("a further "+name, name+": x\r\n"+message, Fail)
	}
	want("a further From", "From: x@y.test\r\n"+message, Fail)
	want("fields of a list", "Sender: l@y.test\r\nList-Id: <l.y.test>\r\nReceived: by y.test\r\n"+message, Pass)
	want("another link", strings.Replace(message, "x.test/u", "y.test/u", 1), Fail)
	want("a footer", message+"more\r\n", Fail)
}

func TestConfirm(t *testing.T) {
	r := record("rsa")
	for _, c := range []struct {
		selector string
		records  []string
		err      error
		want     string
	}{
		{"rsa", []string{r}, nil, "pass"},
		{"ed", []string{"v=spf1 -all", record("ed")}, nil, "pass"},
		{"rsa", nil, &net.DNSError{IsNotFound: true}, "permerror no key"},
		{"rsa", nil, &net.DNSError{IsTimeout: true}, "temperror"},
		{"rsa", []string{r[:100]}, nil, "permerror malformed key"},
		{"rsa", []string{record("ed")}, nil, "permerror the record has another key"},
		{"ed", []string{r}, nil, "permerror the record has another key"},
		{"rsa", []string{"v=DKIM1; p="}, nil, "permerror the key was revoked"},
		{"rsa", []string{r, "v=DKIM1; p="}, nil, "permerror there are several"},
		{"rsa", []string{r + "; h=sha1"}, nil, "permerror the key is not for such"},
	} {
		got := signerOf(c.selector).Confirm(c.records, c.err)
		if !strings.HasPrefix(string(got.Status)+" "+got.Reason, c.want) {
			t.Errorf("%s with %.40q: %v, want %s", c.selector, c.records, got, c.want)
		}
	}
}

package dkim

import (
	"bytes"
	"crypto"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	oracle "github.com/emersion/go-msgauth/dkim"
)

// published returns the records of the test keys.
func published(name string) ([]string, error) {
	selector, _, _ := strings.Cut(name, ".")
	if keys()[selector] == nil {
		return nil, nil
	}
	return []string{record(selector)}, nil
}

// signed returns the message with a signature by another program. n selects the options.
func signed(t testing.TB, message string, n int) string {
	t.Helper()
	forms := []oracle.Canonicalization{oracle.CanonicalizationSimple, oracle.CanonicalizationRelaxed}
	o := &oracle.SignOptions{
		Domain: "x.test", Selector: "rsa", Signer: keys()["rsa"], Hash: crypto.SHA256,
		HeaderCanonicalization: forms[n&1], BodyCanonicalization: forms[n>>1&1],
		HeaderKeys: []string{"From", "From", "To", "Subject", "Received", "Received", "X-None", "Content-Type"},
	}
	if n&4 != 0 {
		o.Selector, o.Signer = "ed", keys()["ed"]
	}
	var out bytes.Buffer
	if err := oracle.Sign(&out, strings.NewReader(message), o); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// damaged returns a message, and versions of it that were changed on the way.
func damaged(message string) []string {
	header, body, _ := strings.Cut(message, "\r\n\r\n")
	return []string{
		message,
		message + "\r\n\r\n",
		message + "more\r\n",
		header + "\r\n\r\n" + strings.ReplaceAll(body, " ", "  "),
		header + "\r\n\r\n" + strings.ReplaceAll(body, "\r\n", " \t\r\n"),
		strings.Replace(message, "Subject:", "subject: ", 1),
		strings.Replace(message, "\r\n\tnews", " news", 1),
		"Received: from z.test\r\n" + message,
		strings.Replace(message, "To:", "X-To:", 1),
	}
}

// TestAgreement compares our results with those of go-msgauth.
func TestAgreement(t *testing.T) { agree(t, variedMessages(t)) }

// variedMessages returns messages with signatures of all kinds, whole and damaged.
func variedMessages(t *testing.T) (messages []string) {
	for n := range 8 {
		messages = append(messages, damaged(signed(t, plain, n))...)
		messages = append(messages, damaged(signed(t, "From: a@x.test\r\n\r\n", n))...)
		messages = append(messages, damaged(signed(t, "From: a@x.test\r\n\r\n \r\n\r\n", n))...)
	}
	for _, c := range []string{"relaxed/relaxed", "simple/simple"} {
		messages = append(messages, damaged(sign(plain, "c", c, "i", "@sub.x.test"))...)
		messages = append(messages, sign(plain, "c", c, "h", "to:subject"), sign(plain, "c", c, "i", "@y.test"),
			sign(plain, "c", c, "x", "1600000000"), sign(plain, "c", c, "v", "3"), sign(plain, "c", c, "l", "7"), sign(plain, "c", c, "l", "700"))
	}
	return messages
}

// TestCorpora compares the results for public mail.
func TestCorpora(t *testing.T) { agree(t, signedCorpora(t)) }

// signedCorpora returns public mail with signatures by go-msgauth.
func signedCorpora(t *testing.T) []string {
	root := os.Getenv("SLUICE_CORPORA")
	if root == "" {
		t.Skip("corpora: SLUICE_CORPORA is not set")
	}
	var messages []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !slices.Contains([]string{".eml", ".msg", ".txt"}, filepath.Ext(path)) {
			return err
		}
		text, err := os.ReadFile(path)
		if message, ok := readable(text); ok && !hasSecondContentType(message) {
			messages = append(messages, signed(t, message, len(messages)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(messages) < 200 {
		t.Fatalf("only %d messages", len(messages))
	}
	t.Logf("%d messages", len(messages))
	return messages
}

// hasSecondContentType reports whether signed would leave a Content-Type unsigned. Sluice refuses such a signature
// on purpose (findAdded), while other verifiers accept it.
func hasSecondContentType(message string) bool {
	header, _, _ := strings.Cut(message, "\r\n\r\n")
	return strings.Count("\n"+strings.ToLower(header), "\ncontent-type:") > 1
}

// readable returns a message as it would arrive. It returns false if OpenDKIM's test mode cannot
// read it: because of long lines, a NUL, a header without an end or with lines that are not fields,
// From without an address, malformed signatures, a last line without an end, or anything but one
// blank after a colon.
func readable(text []byte) (string, bool) {
	message := strings.ReplaceAll(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n", "\r\n")
	header, body, ended := strings.Cut(message, "\r\n\r\n")
	field := regexp.MustCompile(`^([!-9;-~]+: [^ \t]|[ \t])`)
	from := 0
	for line := range strings.SplitSeq(header, "\r\n") {
		if !field.MatchString(line) || strings.HasPrefix(strings.ToLower(line), "dkim-signature:") {
			return "", false
		}
		if strings.HasPrefix(strings.ToLower(line), "from:") {
			if from++; !strings.Contains(line, "@") {
				return "", false
			}
		}
	}
	for line := range strings.SplitSeq(message, "\r\n") {
		if len(line) > 998 || strings.ContainsAny(line, "\r\x00") {
			return "", false
		}
	}
	return message, ended && from == 1 && strings.HasSuffix(body, "\r\n") && len(header) < 8000
}

// verifyAll returns our result for the first signature of each message.
func verifyAll(t *testing.T, messages []string) []Result {
	t.Helper()
	ours := make([]Result, len(messages))
	passed := 0
	for i, message := range messages {
		if ours[i] = verify(time.Now(), message)[0]; ours[i].Status == Pass {
			passed++
		}
	}
	if passed < len(messages)/10 {
		t.Errorf("only %d of %d passed", passed, len(messages))
	}
	return ours
}

// agree fails the test if go-msgauth's result for a message differs.
func agree(t *testing.T, messages []string) {
	t.Helper()
	ours := verifyAll(t, messages)
	for i, message := range messages {
		theirs, err := oracle.VerifyWithOptions(strings.NewReader(message), &oracle.VerifyOptions{LookupTXT: published})
		if err != nil {
			t.Fatal(err)
		}
		if (ours[i].Status == Pass) != (theirs[0].Err == nil) {
			t.Errorf("they say %v, we say %v of\n%s", theirs[0].Err, ours[i], message)
		}
	}
}

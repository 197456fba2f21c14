//go:build integration

package mime

import (
	"bufio"
	"bytes"
	stdbase64 "encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"
)

// TestThunderbirdShowsNothingThatWeMiss opens damaged mail in Thunderbird. Each complete file that
// Thunderbird offers must be in one of our parts, and the extension of its name among our names.
// "make thunderbird" runs this test for a while.
func TestThunderbirdShowsNothingThatWeMiss(t *testing.T) {
	limit, err := time.ParseDuration(os.Getenv("SLUICE_THUNDERBIRD"))
	if err != nil {
		t.Skip("long: SLUICE_THUNDERBIRD is no time to run for")
	}
	seed := uint64(time.Now().UnixNano())
	if s := os.Getenv("SLUICE_SEED"); s != "" {
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("SLUICE_SEED=%d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	mails := damageable(t)
	reader := startThunderbird(t)
	p := new(Parser)
	read, shown, files, missed, unread := 0, 0, 0, 0, 0
	for end := time.Now().Add(limit); time.Now().Before(end) && missed < missesShown; {
		batch := make([]damaged, batchSize)
		for i := range batch {
			batch[i] = mails[random.IntN(len(mails))].damage(random)
		}
		for i, list := range reader.attachments(batch) {
			read++
			if list == nil {
				unread++
				continue
			}
			if len(list) > 0 {
				shown++
			}
			files += len(list)
			if miss := batch[i].missed(p, list); miss != "" {
				missed++
				t.Errorf("%s, after %s:\n%s\n", miss, strings.Join(batch[i].steps, ", "), batch[i].message)
			}
		}
	}
	t.Logf("%d messages, %d with attachments (%d); %d not read by Thunderbird", read, shown, files, unread)
	if shown < read/4 {
		t.Errorf("Thunderbird showed attachments in %d of %d messages only", shown, read)
	}
}

const (
	// batchSize is how many messages Thunderbird opens at once: 40, which takes a second.
	batchSize = 40
	// missesShown is the number of misses that ends the test: 50. Further ones are usually of the
	// same kinds.
	missesShown = 50
)

// An attachment is a file that Thunderbird offers.
type attachment struct {
	name    string
	content []byte
}

// missed describes an attachment that our parser does not find, or returns "". Files that the
// damage has changed do not count. Neither do messages for which the parser reports that it has not
// followed everything, as these are refused.
func (d damaged) missed(p *Parser, list []attachment) string {
	ours := read(p, d.message)
	if slices.ContainsFunc(ours.defects, func(d Defect) bool { return d.Class == Exhausted }) {
		return ""
	}
	for _, a := range list {
		whole := false
		for _, file := range d.files {
			if !bytes.Contains(flat(a.content), flat(file)) {
				continue
			}
			whole = true
			if !holds(ours.parts, file) {
				return fmt.Sprintf("content of %q", a.name)
			}
		}
		ext := extension(a.name)
		if whole && ext != "" && !slices.ContainsFunc(ours.parts, func(p *toldPart) bool {
			return slices.ContainsFunc(p.Names, func(n string) bool { return extension(n) == ext })
		}) {
			return fmt.Sprintf("name %q", a.name)
		}
	}
	return ""
}

// extension returns the ASCII letters and digits after the last dot of a name, as programs change
// other characters. It returns "" for names that Thunderbird makes up.
func extension(name string) string {
	dot := strings.LastIndexByte(name, '.')
	if dot < 0 || strings.HasPrefix(name, "Part 1") || strings.HasPrefix(name, "attachment.") {
		return ""
	}
	return strings.Map(func(r rune) rune {
		if r > '~' || r > 0 && !tokenOctets[r] {
			return -1
		}
		return unicode.ToLower(r)
	}, name[dot+1:])
}

// A thunderbird is a running Thunderbird that is controlled by Marionette, the remote protocol of
// Firefox: JSON with its length before it, on a port of 127.0.0.1.
type thunderbird struct {
	t      *testing.T
	conn   net.Conn
	in     *bufio.Reader
	script string
	folder string
	calls  int
}

func startThunderbird(t *testing.T) *thunderbird {
	script, err := os.ReadFile("testdata/thunderbird.js")
	if err != nil {
		t.Fatal(err)
	}
	r := &thunderbird{t: t, script: string(script), folder: t.TempDir()}
	profile := t.TempDir()
	// With port 0 it uses a free one, and writes the number into its profile.
	if err := os.WriteFile(filepath.Join(profile, "user.js"), []byte(`user_pref("marionette.port", 0);`), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("thunderbird", "--headless", "--no-remote", "--profile", profile, "--marionette", "--remote-allow-system-access")
	cmd.Env = append(os.Environ(), "HOME="+profile)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	for end := time.Now().Add(time.Minute); r.conn == nil; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("Thunderbird does not listen")
		}
		if port, err := os.ReadFile(filepath.Join(profile, "MarionetteActivePort")); err == nil {
			r.conn, _ = net.Dial("tcp", "127.0.0.1:"+strings.TrimSpace(string(port)))
		}
	}
	t.Cleanup(func() { r.conn.Close() })
	r.in = bufio.NewReader(r.conn)
	r.answer() // its greeting
	r.call("WebDriver:NewSession", map[string]any{})
	r.call("Marionette:SetContext", map[string]any{"value": "chrome"})
	return r
}

// call sends a command and returns its result.
func (r *thunderbird) call(command string, arguments map[string]any) json.RawMessage {
	r.calls++
	b, err := json.Marshal([]any{0, r.calls, command, arguments})
	if err != nil {
		r.t.Fatal(err)
	}
	if _, err := fmt.Fprintf(r.conn, "%d:%s", len(b), b); err != nil {
		r.t.Fatal(err)
	}
	var reply [4]json.RawMessage // 1, number, error, result
	if err := json.Unmarshal(r.answer(), &reply); err != nil {
		r.t.Fatal(err)
	}
	if string(reply[2]) != "null" {
		r.t.Fatalf("%s: %s", command, reply[2])
	}
	return reply[3]
}

func (r *thunderbird) answer() []byte {
	size, err := r.in.ReadString(':')
	if err != nil {
		r.t.Fatal(err)
	}
	n, err := strconv.Atoi(strings.TrimSuffix(size, ":"))
	if err != nil {
		r.t.Fatal(err)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r.in, b); err != nil {
		r.t.Fatal(err)
	}
	return b
}

// attachments returns the files that Thunderbird offers for each message, or nil where it did not
// answer.
func (r *thunderbird) attachments(batch []damaged) [][]attachment {
	files := make([]string, len(batch))
	for i, d := range batch {
		// A new name for each file, as Thunderbird remembers those that it has read.
		files[i] = filepath.Join(r.folder, fmt.Sprintf("%d-%d.eml", r.calls, i))
		if err := os.WriteFile(files[i], d.message, 0o600); err != nil {
			r.t.Fatal(err)
		}
		defer os.Remove(files[i])
	}
	var result struct{ Value [][][2]string }
	if err := json.Unmarshal(r.call("WebDriver:ExecuteAsyncScript", map[string]any{"script": r.script, "args": []any{files}}), &result); err != nil {
		r.t.Fatal(err)
	}
	lists := make([][]attachment, len(batch))
	for i, list := range result.Value {
		if list != nil {
			lists[i] = []attachment{}
		}
		for _, a := range list {
			content, err := stdbase64.StdEncoding.DecodeString(a[1])
			if err != nil {
				r.t.Fatal(err)
			}
			lists[i] = append(lists[i], attachment{a[0], content})
		}
	}
	return lists
}

package upstream

import (
	"net"
	"strings"
	"testing"

	"sluice/mail/wire"
)

// octetsFor is the reference for a dotter.
func octetsFor(content string) string {
	lines := strings.Split(content, "\n")
	for i, line := range lines {
		for line = strings.TrimRight(line, "\r"); strings.Contains(line, "\r\r"); {
			line = strings.ReplaceAll(line, "\r\r", "\r")
		}
		if lines[i] = strings.ReplaceAll(line, "\r", " "); strings.HasPrefix(line, ".") {
			lines[i] = "." + lines[i]
		}
	}
	return strings.Join(lines, "\r\n")
}

// inPieces converts content that is cut wherever a bit of cuts is set. It returns the octets before
// an error, and the error.
func inPieces(d *dotter, content string, cuts uint64) (string, error) {
	var sent strings.Builder
	start := 0
	for i := range len(content) + 1 {
		last := i == len(content)
		if !last && cuts>>(i%64)&1 == 0 {
			continue
		}
		out, err := d.convert(net.Buffers{[]byte(content[start:i])}, last)
		if err != nil {
			return sent.String(), err
		}
		for _, b := range out {
			sent.Write(b)
		}
		start = i
	}
	return sent.String(), nil
}

func checkDotter(t *testing.T, content string, cuts uint64) {
	t.Helper()
	want := octetsFor(content)
	got, err := inPieces(&dotter{}, content, cuts)
	if whole, wholeErr := inPieces(new(dotter), content, 0); whole != want && wholeErr == nil || (err != nil) != (wholeErr != nil) {
		t.Errorf("%q at once: %q, %v, want %q", content, whole, wholeErr, want)
	}
	if err == nil && got != want {
		t.Errorf("%q cut at %b: %q, want %q", content, cuts, got, want)
	}
	// Neither a server that drops NULs nor a lenient one may see an end of data in the output.
	if seen := "\r\n" + strings.ReplaceAll(got, "\x00", ""); strings.Contains(seen, "\r\n.\r\n") {
		t.Errorf("%q cut at %b: an end in %q", content, cuts, got)
	}
	if want != "" && !strings.HasSuffix(want, "\r\n") {
		want += "\r\n"
	}
	got, err = inPieces(&dotter{complete: true}, content, cuts)
	if _, wholeErr := inPieces(&dotter{complete: true}, content, 0); err == nil && got != want || (err != nil) != (wholeErr != nil) {
		t.Errorf("%q cut at %b, completed: %q, %v, want %q", content, cuts, got, err, want)
	}
	if seen := "\r\n" + strings.ReplaceAll(got, "\x00", ""); strings.Contains(seen, "\r\n.\r\n") {
		t.Errorf("%q cut at %b, completed: an end in %q", content, cuts, got)
	}
	got, err = inPieces(&dotter{reject: true}, content, cuts)
	if strings.ContainsAny(strings.ReplaceAll(got, "\r\n", ""), "\r\n") {
		t.Errorf("%q cut at %b: a bare newline left in %q", content, cuts, got)
	}
	if bare := strings.ContainsAny(strings.ReplaceAll(content, "\r\n", ""), "\r\n"); bare && err == nil {
		t.Errorf("%q cut at %b: not refused", content, cuts)
	}
}

func TestDotter(t *testing.T) {
	// Every content of six relevant octets, cut in every way.
	const alphabet = "\r\n.\x00a"
	content := make([]byte, 6)
	for n := range 5 * 5 * 5 * 5 * 5 * 5 {
		for i := range content {
			content[i] = alphabet[n%5]
			n /= 5
		}
		checkDotter(t, string(content), 0b111111)
		checkDotter(t, string(content), 0b010100)
	}
	if _, err := inPieces(&dotter{}, "a\r\n.\x00\r\nb", 0); wire.ReplyFor(err) != wire.ReplyNULDot {
		t.Errorf("NUL beside a dot: %v", err)
	}
}

func FuzzDotter(f *testing.F) {
	f.Add("From: a\r\n\r\n.\n..\r\n\r", uint64(0x5a5a))
	f.Fuzz(func(t *testing.T, content string, cuts uint64) { checkDotter(t, content, cuts) })
}

package links

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/test/smtptest"
)

// aList writes octets as a list of numbers.
func aList(b []byte, format, sep string) string {
	var list []string
	for _, c := range b {
		list = append(list, fmt.Sprintf(format, c))
	}
	return strings.Join(list, sep)
}

// TestCarried: a program or archive anywhere in the markup becomes a leaf if
// the page is a file, and not if mail programs show the page.
func TestCarried(t *testing.T) {
	smtptest.Slow(t)
	checkCarried(t, func(w looking, m filtertest.Message) { filtertest.Cuts(t, w, m) })
}

func TestCarriedInOnePiece(t *testing.T) {
	checkCarried(t, func(w looking, m filtertest.Message) { filtertest.Run(t, w, m) })
}

func checkCarried(t *testing.T, send func(looking, filtertest.Message)) {
	b64 := base64.StdEncoding.EncodeToString(zip)
	wrapped := ""
	for s := b64; s != ""; s = s[min(len(s), 76):] {
		wrapped += s[:min(len(s), 76)] + "\r\n"
	}
	signed := make([]string, len(zip))
	for i, c := range zip {
		signed[i] = fmt.Sprint(int8(c))
	}
	for _, c := range []struct {
		what, page string
		found      bool
	}{
		{"text", "<pre id=x>" + b64 + "</pre>", true},
		{"text, wrapped", "<textarea>\r\n" + wrapped + "</textarea>", true},
		{"comment", "<!--" + b64 + "-->", true},
		{"attribute", `<p data-x="` + b64 + `">`, true},
		{"at the end", b64, true},
		{"hexadecimal", "<p>" + hex.EncodeToString(zip) + "</p>", true},
		{"numbers", "<script>x([" + aList(zip, "%d", ",") + "])</script>", true},
		{"numbers, blanks", "<script>x(" + aList(zip, "%3d", " ,\n\t") + ")</script>", true},
		{"numbers, signed", "<script>x={" + strings.Join(signed, ", ") + "}</script>", true},
		{"numbers, hexadecimal", "<script>x([" + aList(zip, "0x%02x", ", ") + "])</script>", true},
		{"numbers, hexadecimal in capitals", "<script>x([" + aList(zip, "0X%X", ",") + "])</script>", true},
		{"numbers, hexadecimal, too large", "<script>x([" + aList(zip, "0x%02x", ",0x100,") + "])</script>", false},
		{"numbers, half hexadecimal", "<script>x([" + aList(zip, "0x%02x", ",0x,") + "])</script>", false},
		{"numbers too large", "<script>x([" + aList(zip, "%d", ",999,") + "])</script>", false},
		{"short", "<p>" + b64[:1000] + "</p>", false},
		{"of nothing", "<p>" + base64.StdEncoding.EncodeToString(bytes.Repeat([]byte("text"), 1000)) + "</p>", false},
		{"one word a line", strings.Repeat("words\r\n", 1000), false},
		{"numbers of nothing", "<script>x([" + strings.Repeat("1,2,3,", 2000) + "])</script>", false},
	} {
		for _, file := range []bool{true, false} {
			fields := "Content-Type: text/html"
			if file {
				fields += "; name=a.html"
			}
			found := false
			w := looking{saw: func(_ *filter.Part, b []byte) { found = found || bytes.Contains(b, zip[:1900]) }}
			send(w, filtertest.Message{Content: message(fields, c.page)})
			if found != (c.found && file) {
				t.Errorf("%s, file %v: found %v", c.what, file, found)
			}
		}
	}
}

// FuzzCarried: a list of octets is recognised whatever surrounds it.
func FuzzCarried(f *testing.F) {
	f.Add([]byte("MZ\x00"), []byte("[1, -2,3 ,\n4]"))
	f.Fuzz(func(t *testing.T, octets, text []byte) {
		smtptest.LimitCPU(t)
		found := len(octets) == 0
		for list := range octetLists(slices.Concat(text, []byte(" x ["), []byte(aList(octets, "%d", ", ")), []byte("] x "), text)) {
			found = found || bytes.Equal(list, octets)
		}
		if !found {
			t.Errorf("%v is not found", octets)
		}
	})
}

package mime

import (
	"bytes"
	stdbase64 "encoding/base64"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// placedBase64 is the reference for programs that decode a "=" as a sextet.
func placedBase64(text string) (out []byte) {
	text = strings.Map(func(c rune) rune {
		if c != '=' && base64Table[3][c] > 63 {
			return -1
		}
		return c
	}, text)
	for ; len(text) >= 4; text = text[4:] {
		group, _ := stdbase64.StdEncoding.DecodeString(strings.ReplaceAll(text[:4], "=", "A"))
		out = append(out, group[:max(3-strings.Count(text[:4], "="), 1)]...)
	}
	return out
}

// Whatever comes before valid base64, each way to decode it is among the parts.
func TestBase64Readings(t *testing.T) {
	file := strings.Repeat("a file, and nothing else", 4)
	code := stdbase64.StdEncoding.EncodeToString([]byte(file))
	p := new(Parser)
	for _, typ := range []string{"application/octet-stream", "application/ms-tnef"} {
		for _, junk := range words("A-+=!", 4) {
			message := []byte("Content-Type: " + typ + "\r\nContent-Transfer-Encoding: base64\r\n\r\n" + junk + "\r\n" + code + "\r\n")
			parts := read(p, message).parts
			usual := strings.NewReplacer("-", "", "_", "").Replace(junk + code)
			for program, shown := range map[string][]byte{
				"knows both alphabets":     slowBase64([]byte(junk + code)),
				"knows the usual alphabet": slowBase64([]byte(usual)),
				"gives padding a place":    placedBase64(usual),
			} {
				if bytes.Contains(shown, []byte(file)) && !holds(parts, []byte(file)) {
					t.Errorf("%s with %q before it: missed what a program shows that %s", typ, junk, program)
				}
			}
		}
	}
}

// words returns every word of at most n letters.
func words(letters string, n int) []string {
	list := []string{""}
	for from := 0; n > 0; n-- {
		to := len(list)
		for _, w := range list[from:to] {
			for _, c := range letters {
				list = append(list, w+string(c))
			}
		}
		from = to
	}
	return list
}

// holds reports whether one of the parts contains a whole file.
func holds(parts []*toldPart, file []byte) bool {
	return slices.ContainsFunc(parts, func(p *toldPart) bool { return bytes.Contains(flat(p.data), flat(file)) })
}

// flat removes line ends, blanks and NULs. In text, Thunderbird changes line ends and drops NULs
// that no encoding protects, and so do modules that get our text (filter/links).
func flat(b []byte) []byte {
	return bytes.Join(bytes.FieldsFunc(b, func(r rune) bool { return r == 0 || unicode.IsSpace(r) }), nil)
}

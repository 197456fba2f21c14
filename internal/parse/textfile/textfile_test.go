package textfile

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func encode(f *form, text string) string {
	if f.encoding != nil {
		text, _ = f.encoding.NewEncoder().String(text)
	}
	return text
}

// TestSavedAndJoined saves lines in every encoding and with every line end, and joins such files.
func TestSavedAndJoined(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 1))
	lines := []string{"ann@partner.test", "Jörg Müller;j@y.test", "# 山田さん 😀 a@y.test", "Иван <ivan@y.test>", "192.0.2.0/24"}
	for range 3000 {
		var saved, want string
		files := 1 + random.IntN(3)
		for n := range files {
			text := ""
			for range 1 + random.IntN(3) {
				text += lines[random.IntN(len(lines))] + "\n"
			}
			want += text
			ends := []string{"\n", "\r\n", "\r", "\u0085", "\u2028"}
			if files > 1 {
				ends = ends[:3]
			}
			text = strings.ReplaceAll(text, "\n", ends[random.IntN(len(ends))])
			if n > 0 || random.IntN(2) == 0 {
				text = byteOrderMark + text
			}
			saved += encode(forms[random.IntN(len(forms))], text)
		}
		if got, err := Decode([]byte(saved)); got != want || err != nil {
			t.Fatalf("%q: %q, %v; want %q", saved, got, err, want)
		}
	}
}

func TestAppendedWithoutMark(t *testing.T) {
	const first, second = "ann@partner.test\r\n", "bob@museum.test\r\n"
	for _, saved := range []string{
		first + encode(utf16LE, second),
		encode(utf16LE, byteOrderMark+first) + second,
		byteOrderMark + strings.TrimSpace(first) + byteOrderMark + second,
	} {
		if got, err := Decode([]byte(saved)); got != "ann@partner.test\nbob@museum.test\n" || err != nil {
			t.Errorf("%q: %q, %v", saved, got, err)
		}
	}
}

func TestNotUnicode(t *testing.T) {
	for saved, want := range map[string]EncodingError{
		"a\nS\xfcd\n":          {Line: 2},
		"%PDF-1.7":             {1, "a PDF file"},
		"\x00\x00\x00\x00":     {1, "binary data"},
		"\x7fELF\x02\x00\x00x": {1, "binary data"},
	} {
		text, err := Decode([]byte(saved))
		if got, ok := errors.AsType[*EncodingError](err); !ok || *got != want || (text == saved) != (want.Kind == "") {
			t.Errorf("%q: %q, %#v", saved, text, err)
		}
	}
}

func TestClean(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff\u00a0a\u200bb\u3000c\td\u202c\x1a": "ab c\td",
		"می\u200cخواهم":                            "می\u200cخواهم",
		"a\u200cb\xfc":                             "ab\xfc",
		"vil\xd8\x00\x00\x80":                      "vil\xd8\ufffd\x80",
		"a\u061c\u200db":                           "ab",
	} {
		if got := Clean(text); got != want || Clean(got) != got {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func TestCleanKey(t *testing.T) {
	const block = "-----BEGIN X-----\nQUJD\n-----END X-----\n"
	for _, saved := range []string{
		encode(utf16LE, byteOrderMark+block+block),
		strings.ReplaceAll(byteOrderMark+block+byteOrderMark+block, "\n", "\r"),
		strings.ReplaceAll(block+block, "\nQ", "\u00a0\n  Q"),
		strings.TrimSpace(block) + block,
	} {
		if got := CleanKey([]byte(saved)); string(got) != block+block {
			t.Errorf("%q: %q", saved, got)
		}
	}
	if der := []byte("\x30\x82\x01\x0a\r\x02\x82"); !bytes.Equal(CleanKey(der), der) {
		t.Error("a binary key has changed")
	}
}

func TestLimits(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "list")
	if err := os.WriteFile(file, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(file, 5); string(got) != "12345" || err != nil {
		t.Errorf("at the limit: %q, %v", got, err)
	}
	for _, c := range []struct {
		read  func(string, int) ([]byte, error)
		name  string
		limit int
		want  error
	}{
		{Read, file, 4, TooLarge(4)},
		{Read, folder, 4, ErrFolder},
		{Read, "/dev/zero", 1 << 20, TooLarge(1 << 20)},
		{ReadList, "/dev/zero", 1 << 30, ErrLongLine},
	} {
		if _, err := c.read(c.name, c.limit); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.name) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

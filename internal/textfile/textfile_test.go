package textfile

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

var (
	utf16LE = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	utf16BE = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	utf32LE = utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	utf32BE = utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
)

func encode(e encoding.Encoding, text string) string {
	text, _ = e.NewEncoder().String(text)
	return text
}

// TestSavedAndJoined saves lines in every encoding, and joins such files. They are read whole, or refused.
func TestSavedAndJoined(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 1))
	lines := []string{"ann@partner.test", "Jörg Müller;j@y.test", "# 山田さん 😀 a@y.test", "Иван <ivan@y.test>", "192.0.2.0/24"}
	encodings := []encoding.Encoding{encoding.Nop, utf16LE, utf16BE, utf32LE, utf32BE}
	for range 3000 {
		var saved, want string
		first, hasMark := random.IntN(len(encodings)), random.IntN(2) == 0
		isRead := first == 0 || first <= 2 && hasMark
		for n := range 1 + random.IntN(2) {
			text := ""
			for range 1 + random.IntN(3) {
				text += lines[random.IntN(len(lines))] + "\n"
			}
			want += text
			own, ends := first, []string{"\n", "\r\n", "\r", "\u0085", "\u2028"}
			if n > 0 && random.IntN(2) == 0 {
				own, ends = random.IntN(len(encodings)), ends[:2]
			}
			text = strings.ReplaceAll(text, "\n", ends[random.IntN(len(ends))])
			if n == 0 && hasMark || n > 0 && (own != first && own > 0 && first > 0 || random.IntN(2) == 0) {
				text = byteOrderMark + text
			}
			saved += encode(encodings[own], text)
			isRead = isRead && own == first
		}
		if got, err := Decode([]byte(saved)); isRead && (got != want || err != nil) || !isRead && (got != "" || err != ErrUnsupported) {
			t.Fatalf("%q: %q, %v; want %q if it is read: %t", saved, got, err, want, isRead)
		}
	}
}

func TestAppendedToUTF16(t *testing.T) {
	wide := encode(utf16LE, "ann@partner.test\r\n")
	for appended, after := range map[string]string{
		"bob@museum.test\r\n": "", "bob@museum.test\n": "", "bob@y.test": "", "bob\n": "", "J\xf6rg;j@y.test\r\n": "", "bob": "",
		"bo\r\n": wide, "evil.test\n": wide, "bob@y.test\n": wide, "eva@museum.test\n": "\xff\xfe" + wide,
	} {
		if got, err := Decode([]byte("\xff\xfe" + wide + appended + after)); got != "" || err != ErrUnsupported {
			t.Errorf("%q: %q, %v", appended, got, err)
		}
	}
}

// In UTF-16, these names have the bytes of ASCII letters, dots and line ends.
func TestOtherScriptsInUTF16(t *testing.T) {
	for _, name := range []string{"村上", "以上", "で圧縮しない", "山田さん", "中央上海", "李昊", "上不上不", "ਸਿਮਰਨ", "ഊർമിള", "Њ"} {
		for _, text := range []string{name + ";a@y.test\n", "a@y.test;" + name + "\n"} {
			for _, e := range []encoding.Encoding{utf16LE, utf16BE} {
				if got, err := Decode([]byte(encode(e, byteOrderMark+text))); got != text || err != nil {
					t.Errorf("%q in %v: %q, %v", text, e, got, err)
				}
			}
		}
		for _, e := range []encoding.Encoding{utf16LE, utf16BE} {
			if _, err := Decode([]byte(encode(e, byteOrderMark+"a@y.test\r\n"+name))); err != nil {
				t.Errorf("%s in %v, without a line end: %v", name, e, err)
			}
		}
	}
}

func TestLargeFileIsNotRead(t *testing.T) {
	const limit = 64 << 20
	file := filepath.Join(t.TempDir(), "large")
	if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, limit+1)); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Read(file, limit)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, TooLarge(limit)) || took > limit/2 {
		t.Errorf("%v, after %d octets of memory", err, took)
	}
}

func TestJoinedWithinALine(t *testing.T) {
	const saved = byteOrderMark + "ann@partner.test" + byteOrderMark + "bob@museum.test\r\n"
	if got, err := Decode([]byte(saved)); got != "ann@partner.test\nbob@museum.test\n" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestNotUnicode(t *testing.T) {
	for saved, want := range map[string]string{
		"a\nS\xfcd\n":          "",
		"%PDF-1.7":             "a PDF file",
		"\x00\x00\x00\x00":     "binary data with a zero byte",
		"\x7fELF\x02\x00\x00x": "binary data with a zero byte",
	} {
		text, err := Decode([]byte(saved))
		if got, ok := errors.AsType[*EncodingError](err); !ok || got.Kind != want || (text == saved) != (want == "") {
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
		name  string
		limit int
		want  error
	}{
		{file, 4, TooLarge(4)},
		{folder, 4, syscall.EISDIR},
		{"/dev/zero", 1 << 20, TooLarge(1 << 20)},
	} {
		if _, err := Read(c.name, c.limit); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.name) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

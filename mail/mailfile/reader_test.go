package mailfile

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const (
	plain     = "From: Ann <ann@partner.test>\r\nSubject: Grüße\r\n\r\nGood morning.\r\n"
	separator = "From ann@partner.test Mon Dec 21 10:00:00 2026\n"
	testLimit = 1 << 20
)

func endIn(end, s string) string { return strings.ReplaceAll(s, "\r\n", end) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func encoded(e encoding.Encoding, s string) string { return must(e.NewEncoder().String(s)) }

func written(s string, open func(io.Writer) io.WriteCloser) string {
	var b strings.Builder
	w := open(&b)
	must(io.WriteString(w, s))
	must(0, w.Close())
	return b.String()
}

func gzipped(s string) string {
	return written(s, func(w io.Writer) io.WriteCloser { return must(gzip.NewWriterLevel(w, 2)) })
}

func xzipped(s string) string {
	return written(s, func(w io.Writer) io.WriteCloser { return must(xz.WriterConfig{DictCap: 4096}.NewWriter(w)) })
}

// zipped and tarred take names and contents in turn.
func zipped(files ...string) string {
	var b strings.Builder
	w := zip.NewWriter(&b)
	for f := range slices.Chunk(files, 2) {
		must(io.WriteString(must(w.Create(f[0])), f[1]))
	}
	must(0, w.Close())
	return b.String()
}

func tarred(files ...string) string {
	var b strings.Builder
	w := tar.NewWriter(&b)
	for f := range slices.Chunk(files, 2) {
		must(0, w.WriteHeader(&tar.Header{Name: f[0], Size: int64(len(f[1]))}))
		must(io.WriteString(w, f[1]))
	}
	must(0, w.Close())
	return b.String()
}

func emlx(s string) string {
	return fmt.Sprintf("%-10d\n%s<?xml version=\"1.0\"?>\n<plist><dict/></plist>\n", len(s), s)
}

func readAll(in io.Reader) (messages []string, err error) {
	r := Reader{Limit: testLimit, Stdin: in}
	err = r.Read([]string{"-"}, func(_ string, content []byte) { messages = append(messages, string(content)) })
	return messages, err
}

func TestForms(t *testing.T) {
	lf := endIn("\n", plain)
	mbox := func(separator, after string) string { return strings.Repeat(separator+lf+after, 3) }
	for name, c := range map[string]struct {
		file string
		n    int
	}{
		"CRLF": {plain, 1}, "LF": {lf, 1}, "CR": {endIn("\r", plain), 1}, "CR CR LF": {endIn("\r\r\n", plain), 1},
		"byte order mark":        {byteOrderMark + plain, 1},
		"empty lines first":      {"\n \r\n" + lf, 1},
		"UTF-16":                 {encoded(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), plain), 1},
		"UTF-16, big-endian":     {encoded(unicode.UTF16(unicode.BigEndian, unicode.UseBOM), plain), 1},
		"emlx":                   {emlx(lf), 1},
		"emlx, converted":        {strings.ReplaceAll(emlx(lf), "\n", "\r\n"), 1},
		"gzip":                   {gzipped(lf), 1},
		"xz":                     {xzipped(lf), 1},
		"zstd":                   {string(must(zstd.NewWriter(nil)).EncodeAll([]byte(lf), nil)), 1},
		"zip":                    {zipped("1.eml", plain, "a.pdf", "%PDF-1.4", "__MACOSX/._1.eml", "\x00\x05", "in/box", mbox(separator, "\n")), 4},
		"tar":                    {gzipped(tarred("cur/1", gzipped(lf), "cur/2", lf, "dovecot-uidlist", "3 V1 N3")), 2},
		"mbox":                   {mbox(separator, "\n"), 3},
		"mbox, no empty line":    {mbox(separator, ""), 3},
		"mbox, date of a header": {mbox("From - Mon, 21 Dec 2026 10:00:00 GMT\n", "\n"), 3},
		"mbox, ISO date":         {mbox("From ann@partner.test 2026-12-21T10:00:00Z\n", "\n"), 3},
		"mbox of Gmail":          {mbox("From 17@xxx Mon Dec 21 10:00:00 +0000 2026\r\n", "\n"), 3},
		"mbox, no date":          {mbox("From ann@partner.test\n", "\n"), 3},
		"mbox, bare":             {mbox("From \n", ""), 3},
		"mbox, joined":           {mbox(byteOrderMark+separator, "\n"), 3},
		"mbox, CR":               {strings.ReplaceAll(mbox(separator, "\n"), "\n", "\r"), 3},
	} {
		got, err := readAll(strings.NewReader(c.file))
		if err != nil || !slices.Equal(got, slices.Repeat([]string{plain}, c.n)) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// A sender must not be able to make his message unreadable, or change what it is taken for.
func TestOddMessagesStayAsTheyAre(t *testing.T) {
	for _, message := range []string{
		"Subject: only", "From : ann@partner.test\r\n\r\nx", "A title\r\n\r\n" + plain, "Odd: \x00\r\nno field\r\n" + plain,
		plain + "bare\nends\rstay\r\r\n", strings.Repeat("Pad: x\r\n", 10000) + plain, plain + "\r\n" + endIn("\r\n", separator) + plain,
		plain + strings.Repeat("x", 257-len(plain)) + "ustar\x0000",
	} {
		if got, err := readAll(strings.NewReader(message)); err != nil || !slices.Equal(got, []string{message}) {
			t.Errorf("%.60q: %.60q, %v", message, got, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	locked := []byte(zipped("1.eml", plain))
	locked[bytes.Index(locked, []byte("PK\x01\x02"))+8] |= 1
	greedy := []byte(xzipped(plain))
	greedy[bytes.Index(greedy, []byte{0x21, 1})+2] = 29                           // 96 MiB
	binary.LittleEndian.PutUint32(greedy[20:], crc32.ChecksumIEEE(greedy[12:20])) // of the block's header
	// widen returns a zstd frame with one raw block, which asks for a window of 64 MiB.
	widen := func(s string) string {
		return "\x28\xb5\x2f\xfd\x00\x80" + string([]byte{byte(len(s)<<3 | 1), byte(len(s) >> 5), byte(len(s) >> 13)}) + s
	}
	if got, err := readAll(strings.NewReader(widen(xzipped(plain)))); len(got) != 1 || err != nil {
		t.Errorf("one large window: %d messages, %v", len(got), err)
	}
	bomb := gzipped(separator+plain) + strings.Repeat(gzipped(strings.Repeat("\x00", 1<<20)), 1000)
	for _, c := range [][2]string{
		{"", "empty, not a message"}, {byteOrderMark + "\r\n", "empty"}, {gzipped(""), "empty"}, {separator, "empty"},
		{"%PDF-1.7\n" + plain, "a PDF, not a message"}, {gzipped("%PDF-1.7"), "a PDF"}, {"!BDN\x00", ".pst"},
		{"\n<HTML>\n" + plain, "a web page"}, {"hostname: mx.test\nroutes: []\n", "text without a mail header"},
		{"From here on, text.\n", "text without"}, {"\x01\x00\x02", "binary data"},
		{encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), plain), "save the file as UTF-8"},
		{encoded(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "\r\n"+plain), "unsupported encoding"},
		{encoded(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), plain), "unsupported encoding"},
		{encoded(utf32.UTF32(utf32.BigEndian, utf32.UseBOM), plain), "unsupported encoding"},
		{zipped("word/document.xml", "<?xml"), "a zip archive without mail, not a message"},
		{string(locked), "1.eml: encrypted"}, {zipped("1.eml", plain)[:60], "cut off"}, {gzipped(plain)[:40], "gzip file that is cut off"},
		{emlx(plain)[:60], ".emlx file that is cut off"}, {compoundMagic, "damaged"},
		{plain + strings.Repeat("x", testLimit), "limit for a message, 1048576 bytes"},
		{gzipped(gzipped(gzipped(gzipped(gzipped(plain))))), "limit, 4 times"},
		{gzipped(bomb), "limit, 64 MiB and 200 times"}, {string(greedy), "window above the limit"},
		{xzipped(plain) + string(greedy), "window above the limit"}, {widen(widen(plain)), "8 MiB inside"},
	} {
		if got, err := readAll(strings.NewReader(c[0])); len(got) > 0 || err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.40q: %d messages, %v; want %q", c[0], len(got), err, c[1])
		}
	}
	if _, err := ReadOne(strings.NewReader(bomb), testLimit); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a bomb as an upload: %v", err)
	}
	if _, err := ReadOne(strings.NewReader(zipped("1", plain, "2", plain)), testLimit); err != ErrSeveral {
		t.Errorf("two messages as an upload: %v", err)
	}
	broken := errors.New("broken")
	if got, err := readAll(io.MultiReader(strings.NewReader(plain), iotest.ErrReader(broken))); len(got) > 0 || !errors.Is(err, broken) {
		t.Errorf("a failing disk: %q, %v", got, err)
	}
}

func TestFolders(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"m/cur/1": plain, "m/new/2": plain, "m/tmp/3": plain, "m/dovecot-uidlist": "3", "m/.Archive/cur/4": plain,
		"m/.INBOX.Junk/cur/5": plain, "m/.Trash/new/6": plain, ".git/7": plain, "t/Junk": separator + plain,
		"t/Junk.msf": "// <!-- <mdb:mork:z", "t/spam.eml": plain, "t/Inbox": "", "z": zipped("Spam/8", plain, "9\x1b", plain),
	} {
		must(0, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		must(0, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	t.Chdir(dir)
	const out, skipped = ": left out, as junk and trash are not good mail", ".: skipped what is not a message: 1 × an index of Thunderbird (.msf), 1 × empty"
	for _, c := range []struct {
		path string
		good bool
		want []string
	}{
		{".", false, []string{"m/.Archive/cur/4", "m/.INBOX.Junk/cur/5", "m/.Trash/new/6", "m/cur/1", "m/new/2", "t/Junk", "t/spam.eml", "z/Spam/8", "z/9?", skipped}},
		{".", true, []string{"m/.Archive/cur/4", "m/.INBOX.Junk" + out, "m/.Trash" + out, "m/cur/1", "m/new/2", "t/Junk" + out, "t/spam.eml", "z/Spam" + out, "z/9?", skipped}},
		{"m/.Trash", true, []string{"m/.Trash/new/6"}},
	} {
		var got []string
		r := Reader{Limit: testLimit, Good: c.good, Note: func(line string) { got = append(got, line) }}
		if err := r.Read([]string{c.path}, func(name string, _ []byte) { got = append(got, name) }); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s, good: %t: %q, %v", c.path, c.good, got, err)
		}
	}
}

// However messages are saved, the same ones are read.
func TestSavedMessagesComeBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	quoted := regexp.MustCompile(`(?m)^>+From `)
	for round := range 200 {
		var want []string
		file := pick("", "\r\n")
		for range 1 + random.IntN(4) {
			message := plain
			for range random.IntN(12) {
				message += pick("", "From here on", ">From there", ">>From afar", "Date: Monday", "From Mon Dec 21 we are closed", "From 9:00 in 2026 we open",
					"ü", strings.Repeat("long", random.IntN(50)*random.IntN(500))) + "\r\n"
			}
			message += "The end.\r\n"
			want = append(want, message)
			file += pick(endIn("\r\n", strings.TrimSpace(separator)), "From - Mon, 21 Dec 2026 10:00:00 +0100", "From -") + "\r\n" +
				quoted.ReplaceAllString(message, ">$0") + pick("", "\r\n")
		}
		file = endIn(pick("\r\n", "\n"), file)
		switch random.IntN(4) {
		case 0:
			file = encoded(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), file)
		case 1:
			file = byteOrderMark + file
		}
		switch random.IntN(4) {
		case 0:
			file = gzipped(file)
		case 1:
			file = tarred("box", file)
		}
		if got, err := readAll(iotest.HalfReader(strings.NewReader(file))); err != nil || !slices.Equal(got, want) {
			t.Fatalf("round %d: %d messages of %d, %v", round, len(got), len(want), err)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, file := range []string{plain, separator + plain + separator + plain, emlx(plain), gzipped(plain), zipped("1", plain), tarred("1", plain), draft()} {
		f.Add([]byte(file))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		readRTF(file)
		if message, err := ReadOne(bytes.NewReader(file), testLimit); (err == nil) != (len(message) > 0) || len(message) > testLimit {
			t.Errorf("%d octets, %v", len(message), err)
		}
	})
}

// BenchmarkMbox reads one mbox of b.N messages; its allocations do not grow with their size.
func BenchmarkMbox(b *testing.B) {
	message := separator + endIn("\n", plain) + strings.Repeat(strings.Repeat("x", 76)+"\n", 130) + "\n"
	in, out := io.Pipe()
	go func() {
		for range b.N {
			must(io.WriteString(out, message))
		}
		out.Close()
	}()
	b.SetBytes(int64(len(message)))
	b.ReportAllocs()
	r, n := Reader{Limit: testLimit, Stdin: in}, 0
	if err := r.Read([]string{"-"}, func(string, []byte) { n++ }); err != nil || n != b.N {
		b.Fatal(n, err)
	}
}

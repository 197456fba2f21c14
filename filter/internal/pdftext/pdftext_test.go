package pdftext

import (
	"bytes"
	"compress/zlib"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"sluice/test/smtptest"
)

func object(dict, data string) string {
	return "1 0 obj<<" + dict + ">>\nstream\n" + data + "\nendstream\nendobj\n"
}

func deflated(data string) string {
	var b bytes.Buffer
	w := zlib.NewWriter(&b)
	w.Write([]byte(data))
	w.Close()
	return object("/Filter/FlateDecode", b.String())
}

// Each says "call (us)".
var files = []string{
	// Two fonts with the same code.
	"<</A 4 0 R/B 5 0 R>>\n4 0 obj<</ToUnicode 21 0 R>>endobj\n5 0 obj<</ToUnicode 31 0 R>>endobj\n" +
		"2" + object("", "begincmap beginbfchar <01><63>") + "3" + object("", "begincmap beginbfchar <01><61>") +
		object("", `/P<</Lang(en)>>BDC BT /A 9 Tf <01>Tj /B 9 Tf (\1ll (us))Tj ET`),
	object("", `BT (c\141ll)Tj 0 -14 Td (\(u)Tj 5 0 Td (s\))Tj ET`),
	object("/Subtype/Image", "BT (no)") + deflated(`BT [(ca)-20<6c6c>-300((us))]TJ ET`),
	object("", `BT <0003000100090008>Tj T* ((us))Tj ET`) +
		object("", `begincmap 1 beginbfchar <0009> <006C> endbfchar 2 beginbfrange <0007><0008>[<0020><006c>] <0001> <0003> <0061> endbfrange`),
}

func TestExtract(t *testing.T) {
	for _, file := range files {
		if got := bytes.TrimSpace(Extract([]byte(file))); string(got) != "call (us)" {
			t.Errorf("%q: %q", file, got)
		}
	}
	if n := len(Extract([]byte(deflated("BT(" + strings.Repeat("a", 8*mostDecoded))))); n == 0 || n > mostDecoded {
		t.Errorf("%d octets of a long text", n)
	}
}

func checkFile(t *testing.T, file []byte) {
	before := bytes.Clone(file)
	if text := Extract(file); !utf8.Valid(text) || !bytes.Equal(file, before) {
		t.Fatalf("%q gives %q, and is now %q", before, text, file)
	}
}

func TestDamagedFiles(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		file := []byte(files[r.IntN(len(files))])
		for range 1 + r.IntN(8) {
			file[r.IntN(len(file))] = file[r.IntN(len(file))]
		}
		checkFile(t, file[:len(file)-r.IntN(40)])
	}
}

func FuzzExtract(f *testing.F) {
	for _, file := range files {
		f.Add([]byte(file))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		smtptest.LimitCPU(t)
		checkFile(t, file)
	})
}

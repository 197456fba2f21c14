package outline

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"sluice/mail/wire"
)

const (
	page  = "Content-Type: text/html; charset=utf-8\r\n\r\n"
	mixed = "Content-Type: multipart/mixed; boundary=b\r\n\r\n"
)

// read returns the outline of a message, and checks what holds for every outline.
func read(t *testing.T, message string) Outline {
	t.Helper()
	o, err := Read(t.Context(), strings.NewReader(message))
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, f := range o.Header {
		texts = append(texts, f.Name, f.Value)
	}
	for _, l := range o.Links {
		texts = append(texts, l.Text, l.Target, l.Host)
	}
	for _, f := range o.Files {
		texts = append(texts, f.Name, f.Type)
	}
	for _, text := range texts {
		if text != wire.OneLine(text, 1000) {
			t.Errorf("%q is no harmless line", text)
		}
	}
	if n := measure(strings.Join(texts, "")); n > 12_000 {
		t.Errorf("the texts have %d octets", n)
	}
	return o
}

func attach(name, content string) string {
	return "--b\r\nContent-Type: image/png; name=\"" + name + "\"\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
		base64.StdEncoding.EncodeToString([]byte(content)) + "\r\n"
}

func pack(name, content string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, _ := z.Create(name)
	io.WriteString(w, content)
	z.Close()
	return b.String()
}

func TestLinksSayWhereTheyLead(t *testing.T) {
	for markup, want := range map[string][]Link{
		`<a href="http://bank.com@other.com/x">https://bank.com/</a>`:       {{"https://bank.com/", "http://other.com/x", "other.com"}},
		`<a href="https://bücher.de"> Sign <b>in</b></a>`:                   {{"Sign in", "https://xn--bcher-kva.de/", "xn--bcher-kva.de"}},
		`<a href="http://0xC0000201\@bank.com">x</a>`:                       {{"x", "http://192.0.2.1/@bank.com", "192.0.2.1"}},
		`<a href="java&#9;script:go()">x</a><a href="#top">up</a>`:          {{"x", "javascript:go()", ""}},
		`<form action="//a.com/p"><img src="http://b.com/i"> http://c.com/`: {{"", "http://a.com/p", "a.com"}, {"", "http://c.com/", "c.com"}},
		`<a href=//a.com><img></a><a href=//a.com>x</a><a href=//a.com>x`:   {{"x", "http://a.com/", "a.com"}},
	} {
		if got := read(t, page+markup).Links; !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", markup, got, want)
		}
	}
}

func TestManyLinksHideNoHost(t *testing.T) {
	var b strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&b, "<a href=\"http://a.com/%d\">more</a>\r\n", i)
	}
	o := read(t, page+b.String()+`<a href="http://last.com/">x</a>`)
	if n := len(o.Links); o.Links[n-1].Host != "last.com" || n+o.MoreLinks != 3001 || o.Partial {
		t.Errorf("%+v", o)
	}
}

func TestMainFieldsSurvive(t *testing.T) {
	o := read(t, "X-A: 1\r\nSubject: =?utf-8?q?Gr=C3=BC=C3=9Fe=E2=80=AE?=\r\n\tagain\r\n\r\n")
	if want := (Outline{Header: []Field{{"X-A", "1"}, {"Subject", "Grüße again"}}}); !reflect.DeepEqual(o, want) {
		t.Errorf("%+v", o)
	}
	long := ": " + strings.Repeat("<語", 2500) + "\r\n"
	o = read(t, strings.Repeat("Received"+long+"To"+long, 20)+strings.Join(mainFields, long)+long+"\r\n")
	for _, name := range mainFields {
		if !o.HeaderCut || !slices.ContainsFunc(o.Header, func(f Field) bool { return strings.EqualFold(f.Name, name) }) {
			t.Errorf("%s is missing, or the header is not cut", name)
		}
	}
}

func TestFilesHaveTheTypeOfTheirContent(t *testing.T) {
	archive := pack("in.pdf", "words")
	o := read(t, mixed+"--b\r\n\r\nHello\r\n"+attach("a\u202e.png", archive)+"--b--\r\n")
	if want := []File{{"a.png/in.pdf", "text", 5}, {"a.png", "zip", int64(len(archive))}}; !slices.Equal(o.Files, want) || o.Partial {
		t.Errorf("%+v", o)
	}
	o = read(t, mixed+strings.Repeat(attach("a.txt", "words"), 200)+attach(strings.Repeat("n", 10_000)+".zip", archive[:40]))
	if n := len(o.Files); !o.Partial || n+o.MoreFiles < 201 || !strings.HasSuffix(o.Files[n-1].Name, "n.zip") {
		t.Errorf("many files and a damaged archive: %+v", o)
	}
}

func TestReadFailsWithItsReaderOrContext(t *testing.T) {
	if _, err := Read(t.Context(), iotest.ErrReader(io.ErrClosedPipe)); !errors.Is(err, io.ErrClosedPipe) {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Read(ctx, strings.NewReader(page)); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

var sample = "Subject: x\r\n" + mixed + "--b\r\n" + page + "<a href='http://a.com/'>b.com</a>\r\n" + attach("a.zip", pack("b", "c")) + "--b--\r\n"

func TestDamagedMailStaysHarmless(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		b := []byte(sample)
		for range 4 {
			b[random.IntN(len(b))] = byte(random.Int())
		}
		read(t, string(b))
	}
}

func FuzzRead(f *testing.F) {
	f.Add(sample)
	f.Fuzz(func(t *testing.T, message string) { read(t, message) })
}

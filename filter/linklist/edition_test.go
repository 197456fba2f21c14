package linklist

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"
)

// hashesOf returns what an edition with these entries has.
func hashesOf(t *testing.T, entries ...string) (hashes []uint64) {
	t.Helper()
	for _, entry := range entries {
		a, ok := parseAddress(entry)
		if !ok {
			t.Fatalf("%q is no entry", entry)
		}
		hashes = append(hashes, a.hash())
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

func zipped(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = io.WriteString(w, text) // a Buffer does not fail
	_ = w.Close()
	return out.String()
}

var forms = []struct {
	name, text, want string
	skipped          int
}{
	{"plain", "http://a.test/x,y\nB.test\n\n192.0.2.1\nc.test/p # why\n192.0.2.2:8080\n2001:db8::1\n", "http://a.test/x,y b.test 192.0.2.1 http://c.test/p http://192.0.2.2:8080 [2001:db8::1]", 0},
	{"other spellings", "! title\n*.a.test\n.b.test\nhxxps://c[.]test/x\n||d.test^\n\"e.test\"\nbücher.test.\nhttp://f.test/a b\n", "a.test b.test http://c.test/x d.test e.test xn--bcher-kva.test http://f.test/a%20b", 0},
	{"no entries", "a.test\nann@b.test\n@@||c.test^\nd.test##.banner x\ncom\n10.0.0.1\nhttp://127.0.0.1/\n", "a.test", 4},
	{"a comment that looks like a header", "# kind, url, day\nhttp://a.test/x,y\n", "http://a.test/x,y", 0},
	{"hosts", "# hosts\n127.0.0.1 localhost localhost.localdomain\n::1\tip6-localhost\n0.0.0.0 0.0.0.0\n0.0.0.0 a.test b.test # c.test\n192.0.2.9\td.test\n", "a.test b.test d.test", 0},
	{"hosts with tabs", "127.0.0.1\ta.test\n127.0.0.1 b.test\n127.0.0.1\tc.test\td.test\n", "a.test b.test c.test d.test", 0},
	{"URLhaus", "####\n# Terms: https://list.test/api/ #\n#\n# id,dateadded,url,url_status,urlhaus_link\n" +
		`"1","2026-01-01 00:00:00","http://a.test/x,y","online","https://list.test/url/1/"` + "\n", "http://a.test/x,y", 0},
	{"PhishTank", "phish_id,url,phish_detail_url,target\n1,http://a.test/x,http://list.test/1,Other\n2,\"http://b.test/?a,b\",http://list.test/2,\"Bank, \"Inc\n3,http://c.test/,,\n", "http://a.test/x http://b.test/?a,b http://c.test/", 0},
	{"CERT Polska", "PozycjaRejestru\tAdresDomeny\tDataWpisu\tDataWykreslenia\n1\tgone.test\t2026-01-01\t2026-01-02\n2\ta.test\t2026-01-01\t\n", "a.test", 0},
	{"ThreatFox", `# "first_seen_utc","ioc_id","ioc_value","fk_malware"` + "\n" + `"2026-01-01", "1", "192.0.2.1:81", "elf.mirai"` + "\n", "http://192.0.2.1:81/", 0},
	{"a spreadsheet", "Bad links;;\n;;\nsource;URL;day\nlist.test;http://a.test/x;1.1.2026\n", "http://a.test/x", 1},
	{"an unknown header", "Adresse,Art\nhttp://a.test/x,phishing\n", "http://a.test/x", 1},
	{"no header", "7,192.0.2.1,a.test,https://list.test/7\n8,192.0.2.2,b.test,https://list.test/8\n", "a.test b.test", 0},
	{"a long line", "a.test\nhttp://b.test/" + strings.Repeat("x", 3*mostLine) + ".test\nc.test", "a.test c.test", 1},
}

func TestForms(t *testing.T) {
	utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	for _, f := range forms {
		wide, _ := utf16.NewEncoder().String(f.text)
		for how, text := range map[string]string{
			"LF": f.text, "CRLF": strings.ReplaceAll(f.text, "\n", "\r\n"), "CR": strings.ReplaceAll(f.text, "\n", "\r"),
			"a mark": "\ufeff" + f.text, "UTF-16": wide, "gzip": zipped(f.text),
		} {
			e, err := readEdition(iotest.HalfReader(strings.NewReader(text)), 100)
			if err != nil || !slices.Equal(e.hashes, hashesOf(t, strings.Fields(f.want)...)) || e.skipped != f.skipped {
				t.Errorf("%s, %s: %+v, %v", f.name, how, e, err)
			}
		}
	}
}

func TestWhatIsNoList(t *testing.T) {
	packed := zipped("a.test\nb.test\n")
	for text, want := range map[string]Cause{
		"":                                  Empty,
		"# none today\nid,url\n":            Empty,
		"\n  <!DOCTYPE html>\na.test\n":     HTML,
		"a.test\n<HTML>\n":                  HTML,
		"<?xml version=\"1.0\"?>\na.test\n": HTML,
		"{\n\"a.test\"\n}":                  NoList,
		"[\n\"a.test\"\n]":                  NoList,
		"PK\x03\x04\x00\x00\na.test\n":      NoList,
		"Too many requests\n":               NoList,
		strings.Repeat("some words\n", 20) + "a.test\n": NoList,
		strings.Repeat("a.test\n", 101):                 TooLarge,
		packed[:len(packed)-4]:                          Unreachable,
		packed[:len(packed)-4] + "xxxx":                 NoList,
	} {
		if _, err := readEdition(strings.NewReader(text), 100); err == nil || explainError(err).Cause != want {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
}

// An endless repeats its text.
type endless string

func (e endless) Read(p []byte) (n int, err error) {
	for n < len(p) {
		n += copy(p[n:], e)
	}
	return n, nil
}

func TestReadingEnds(t *testing.T) {
	for name, r := range map[string]io.Reader{
		"comments": endless("# x\n"), "one line": endless("x"), "gzip": strings.NewReader(zipped(strings.Repeat("\n", 2<<20))),
	} {
		lines, err := scanLines(r, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		for lines.Scan() {
		}
		if p, ok := errors.AsType[*Problem](lines.Err()); !ok || p.Cause != TooLarge {
			t.Errorf("%s: %v", name, lines.Err())
		}
	}
}

// Any entries are read back from each form.
func TestRandomLists(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var entries []string
		for range 1 + random.IntN(5) {
			entries = append(entries, randomURL(random))
		}
		form := [][2]string{{"", "%s\n"}, {"url,kind\n", "\"%s\",x\n"}, {"# id;url\n", "1;\"%s\"\r\n"}, {"id\tlink\n", "1\t%s\n"}}[random.IntN(4)]
		text := form[0]
		for _, entry := range entries {
			text += fmt.Sprintf(form[1], entry)
		}
		if e, err := readEdition(strings.NewReader(text), 5); err != nil || !slices.Equal(e.hashes, hashesOf(t, entries...)) {
			t.Fatalf("%q: %+v, %v", text, e, err)
		}
	}
}

func randomURL(random *rand.Rand) string {
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	url := pick("http://", "HTTPS://", "https://ann@") + pick("a.test", "WWW.B.test.", "bücher.test", "%61.test", "192.0.2.1", "[2001:DB8::1]") + pick("", ":80", ":443", ":08080")
	for range random.IntN(4) {
		url += "/" + pick("a", "B", "%7e", "%7E~", "é", "%c3%a9", "x,y", "x;y", "x|y", "100%", "%2541", ".", "a/..", `a\b`)
	}
	return url + pick("", "/", "?", "?a=1", "?a=%40,é", "#x")
}

// Reading never panics, keeps its limit, and does not depend on how the content is cut.
func FuzzEdition(f *testing.F) {
	for _, form := range forms[:len(forms)-1] {
		f.Add(form.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := readEdition(strings.NewReader(text), 20)
		cut, other := readEdition(iotest.OneByteReader(strings.NewReader(text)), 20)
		if (err == nil) != (other == nil) || err == nil && (!slices.Equal(whole.hashes, cut.hashes) || len(whole.hashes) > 20) {
			t.Errorf("whole: %+v, %v; cut: %+v, %v", whole, err, cut, other)
		}
	})
}

package leak

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/policy"
)

const (
	visa    = "4111 1111 1111 1111"
	bare    = "4111111111111111"
	account = "DE89 3704 0044 0532 0130 00"
)

var secrets = []string{"Project Heron", "Straße 9", "C++", "机密", "Café"}

// read returns all matches in a text that is written in pieces of a size: numbers, and "" for a word.
func read(form, content string, size int) []string {
	s := &search{phrases: newPhrases(secrets), missing: [kinds]int{1 << 20, 1 << 20, 1}}
	t := &text{search: s}
	write, end := t.write, t.end
	if form != "text" {
		m := newMarkup(t, form == "office")
		write, end = m.write, m.end
	}
	for b := []byte(strings.ToValidUTF8(content, "?")); len(b) > 0; {
		n := min(size, len(b))
		for n < len(b) && !utf8.RuneStart(b[n]) {
			n++
		}
		write(b[:n])
		b = b[n:]
	}
	end()
	return slices.Sorted(maps.Keys(s.seen))
}

var cases = []struct {
	form, content string
	matches       int
}{
	{"text", visa, 1},
	{"text", "(4111-1111-1111-1111), 4111\u00a01111\u202f1111\u20091111 and 4111‑1111‑1111‑1111", 1},
	{"text", "3782 822463 10005, 30569309025904; 6011111111111117 3530111333300000 2223003122003222 4222222222222", 6},
	{"text", visa + " 5555 5555 5555 4444", 2},
	{"text", "17 " + bare + " 2029", 1},
	{"text", visa + " 12/29 123", 1},
	{"text", "12/2029 " + visa + " 1229", 1},
	{"text", "> pay with 4111 1111\r\n> 1111 1111 today", 1},
	{"text", "卡号４１１１１１１１１１１１１１１１です", 1},
	{"text", "https://shop.test/a,17," + bare, 1},
	{"text", "card=" + bare, 1},
	{"text", "4111 1111 1111 1112, 1111111111111117, 411111111111116", 0}, // check digit, issuer, length
	{"text", "0034" + bare + " x" + bare + " é" + bare + " " + bare + "_a 0." + bare + " " + bare + "@x.test", 0},
	{"text", "0034 " + visa + ", " + visa + " 7777, 12-4111-1111-1111-1111", 0},
	{"text", "4111\n1111\n1111\n1111, 4111\t1111\t1111\t1111, 4111   1111   1111   1111", 0},
	{"text", "https://x.test/p?id=" + bare + " www.x.test/" + bare + " http://10.0.0.1/DE89370400440532013000", 0},
	{"text", account + " de89370400440532013000 GB82-WEST-1234-5698-7654-32 NO9386011117947 FR14 2004 1010 0505 0001 3M02 606", 4},
	{"text", "DE88 3704 0044 0532 0130 00, DE893704004405320130001, XDE89370400440532013000", 0},
	{"text", "about PROJECT\r\n>  he\u00adron's plan", 1},
	{"text", "STRASSE 9", 1},
	{"text", "cafe\u0301.", 1},
	{"text", "这是机密文件", 1},
	{"text", "in c++.", 1},
	{"text", "Project Heronry, Subproject Heron, Project. Heron, Straße 90, C, cafe, Cafés", 0},

	{"html", "<p>4111&nbsp;<b>11</b>11\r\n    1111&#32;<!-- > x -->1111</p>", 1},
	{"html", "a < b &amp c <td title='>'>17</td><td>" + bare + "</td><td>2029", 1},
	{"html", "<style>a<b{}</style>Caf&eacute", 1},
	{"html", "Project<br>He<span>ron</span><div>ry</div>", 1},
	{"html", `<a href="x:` + bare + `">a</a><td>41111111</td><td>11111111</td><script>a=` + bare + `</script>`, 0},

	{"office", "<w:p><w:r><w:t>Project He</w:t></w:r>\n <w:proofErr/><w:r><w:rPr><w:b/></w:rPr><w:t>ron</w:t></w:r></w:p><w:p><w:r><w:t>ry</w:t></w:r></w:p>", 1},
	{"office", `<w:t>Project</w:t><w:t xml:space="preserve"> </w:t><w:t>Heron</w:t>`, 1},
	{"office", "<w:t>41111111</w:t><w:del><w:delText>Café</w:delText></w:del><w:t>11111111</w:t>", 2},
	{"office", "<w:t>4111</w:t><w:noBreakHyphen/><w:t>1111-1111-1111</w:t><w:tab/><w:t>7</w:t>", 1},
	{"office", "<c><v>17</v></c><c><f>A1</f><v>" + bare + "</v></c><c><v>2029</v></c>", 1},
	{"office", "<si><r><t>41111111</t></r><r><t><![CDATA[11111111]]></t></r></si>", 1},
	{"office", "<dc:title>Project Heron</dc:title><dc:creator>Ann</dc:creator>", 1},
	{"office", "<text:p>Project<text:s/><text:span>He</text:span>ron</text:p>", 1},
	{"office", "<si><t>41111111</t></si><si><t>11111111</t></si><si><t>Project</t></si><si><t>Heron</t></si><c><v>0." + bare + "</v></c>", 0},
}

func TestMatches(t *testing.T) {
	for _, c := range cases {
		for _, size := range []int{1, 7, 1 << 20} {
			if got := read(c.form, c.content, size); len(got) != c.matches {
				t.Errorf("%s %q in pieces of %d: %q, want %d", c.form, c.content, size, got, c.matches)
			}
		}
	}
}

// Exactly the numbers that were put into a long text are found, wherever they stand and however it is cut.
func TestPlantedNumbers(t *testing.T) {
	random := rand.New(rand.NewPCG(8, 8))
	for range 60 {
		var content strings.Builder
		var want []string
		for range 40 {
			number := fmt.Sprintf("4%014d", random.Int64N(1e14))
			sum := 0
			for i := range number {
				sum += [2][10]int{{0, 2, 4, 6, 8, 1, 3, 5, 7, 9}, {0, 1, 2, 3, 4, 5, 6, 7, 8, 9}}[i%2][number[i]-'0']
			}
			wrong := random.IntN(2)
			number += fmt.Sprint((1000 - sum + wrong) % 10)
			if random.IntN(2) == 0 {
				digits := fmt.Sprintf("%018d", random.Int64N(1e18))
				n, _ := new(big.Int).SetString(digits+"131400", 10)
				number = fmt.Sprintf("de%02d%s", 98-int(n.Mod(n, big.NewInt(97)).Int64())+wrong, digits)
			}
			if wrong == 0 {
				want = append(want, number)
			}
			groups := slices.Collect(slices.Chunk([]byte(number), 4))
			gap := []string{"", " ", "-", "\u00a0", "\u200b"}[random.IntN(5)]
			fmt.Fprintf(&content, "%s: %s, ", strings.Repeat("größer ", random.IntN(90)), bytes.Join(groups, []byte(gap)))
		}
		slices.Sort(want)
		for _, form := range []string{"text", "html", "office"} {
			if got := read(form, content.String(), 1+random.IntN(5000)); !slices.Equal(got, want) {
				t.Fatalf("%s: %q, want %q", form, got, want)
			}
		}
	}
}

// Neither the size of the pieces nor the place in the text changes what is found.
func FuzzRead(f *testing.F) {
	for _, c := range cases {
		f.Add(c.content, uint16(lineSize-reach-9))
	}
	f.Fuzz(func(t *testing.T, content string, n uint16) {
		for _, form := range []string{"text", "html", "office"} {
			moved := strings.Repeat("\x1f", int(n)%(2*lineSize)) + content
			if got, want := read(form, moved, 1+int(n)%17), read(form, "\x1f"+content, 1<<30); n > 0 && !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", form, got, want)
			}
		}
	})
}

func messageOf(t testing.TB, level *policy.OutgoingLevel, content []byte) filtertest.Message {
	s := policy.Settings{}
	s.Outgoing = level
	snapshot, err := policy.New(s)
	if err != nil {
		t.Fatal(err)
	}
	to := filter.Recipient{Scope: snapshot.SenderScope("", policy.Mailbox{})}
	return filtertest.Message{Envelope: filter.Envelope{Recipients: []filter.Recipient{to}}, Content: content}
}

var strict = &policy.OutgoingLevel{LeakCards: new(1), LeakIBANs: new(2), LeakWords: secrets}

func zipped(files ...string) string {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for file := range slices.Chunk(files, 2) {
		w, _ := z.Create(file[0])
		_, _ = w.Write([]byte(file[1]))
	}
	_ = z.Close()
	return out.String()
}

func TestMessages(t *testing.T) {
	attached := func(name, file string) string { return string(filtertest.Attached(name, []byte(file))) }
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("Ann\t" + bare + "\r\n")
	docx := zipped("[Content_Types].xml", "<Types/>", "word/document.xml", "<w:document><w:t>Project He</w:t><w:t>ron</w:t></w:document>")
	for name, c := range map[string]struct{ content, rules string }{
		"encoded subject":      {"Subject: =?iso-8859-1?q?Project_He?=\r\n =?utf-8?b?cm9u?=\r\n\r\nHello\r\n", "leak.word"},
		"quoted-printable":     {"Content-Type: text/plain; charset=iso-8859-1\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\nCA=\r\nF=C9 4111=A01111 11=\r\n11 1111", "leak.card leak.word"},
		"HTML in base64":       {"Content-Type: text/html\r\nContent-Transfer-Encoding: base64\r\n\r\n" + base64.StdEncoding.EncodeToString([]byte("<b>4111</b> 1111 1111 1111")), "leak.card"},
		"one IBAN twice":       {"Subject: " + account + "\r\n\r\nDE89370400440532013000\r\n", ""},
		"IBANs in two places":  {"Subject: " + account + "\r\n\r\nNO9386011117947\r\n", "leak.iban"},
		"attached message":     {"Content-Type: message/rfc822\r\n\r\nSubject: Project Heron\r\n\r\nHello\r\n", "leak.word"},
		"UTF-16 in a zip":      {attached("a.zip", zipped("a.txt", wide)), "leak.card"},
		"document in two zips": {attached("a.zip", zipped("b.zip", zipped("Project Heron.docx", docx))), "leak.word"},
		"attribute of XML":     {attached("a.xml", `<?xml version="1.0"?><card number="`+bare+`"/>`), "leak.card"},
		"PDF":                  {attached("a.pdf", "%PDF-1.4\n1 0 obj [ "+visa+" ] endobj\n%%EOF\n"), ""},
	} {
		found := filtertest.Cuts(t, New(), messageOf(t, strict, []byte(c.content)))
		if got := strings.Join(filtertest.Rules(found), " "); got != c.rules {
			t.Errorf("%s: %q, want %q", name, got, c.rules)
		}
		if said := strings.ToLower(fmt.Sprintf("%#v", found)); strings.Contains(said, "4111") || strings.Contains(said, "heron") ||
			slices.ContainsFunc(found, func(f policy.Finding) bool { return f.File != "" }) {
			t.Errorf("%s: the findings quote it: %s", name, said)
		}
	}
}

func longText() []byte {
	return []byte("\r\n" + strings.Repeat("The committee met on 12 May 2026 and agreed on the plan for the summer.\r\n", filter.TextSize/70) + visa)
}

func TestBeyondTextSize(t *testing.T) {
	if found := filtertest.Run(t, New(), messageOf(t, strict, longText())).Findings; len(found) != 1 {
		t.Errorf("%+v", found)
	}
}

func TestNoCostWithoutSettings(t *testing.T) {
	module, m := New(), messageOf(t, nil, nil)
	if n := testing.AllocsPerRun(10, func() {
		if module.Open(&m.Session, &m.Envelope, nil) != nil {
			t.Error("the message is read")
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkText(b *testing.B) {
	content := longText()
	b.SetBytes(int64(len(content)))
	list := newPhrases(secrets)
	for b.Loop() {
		t := text{search: &search{phrases: list, missing: [kinds]int{1, 1, 1}}}
		t.write(content)
		t.end()
	}
}

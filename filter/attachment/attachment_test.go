package attachment

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/stream/mime"
)

// A driven passes prepared parts to the module, as the chain would.
type driven struct {
	Module
	parts []*filter.Part
}

func (d driven) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &drive{d.Module.Open(s, e, ch).(*scanner), d.parts}
}

type drive struct {
	*scanner
	parts []*filter.Part
}

func (d *drive) Finish(ctx context.Context) error {
	for _, p := range d.parts {
		d.OpenPart(p)
		d.PartData(p, []byte("content"))
		d.ClosePart(p)
	}
	return d.scanner.Finish(ctx)
}

// judge returns the module's findings about parts.
func judge(t testing.TB, m Module, parts ...*filter.Part) []policy.Finding {
	t.Helper()
	return ours(filtertest.Run(t, driven{m, parts}, filtertest.Message{Content: []byte("x")}).Findings)
}

// ours returns the findings of this module only.
func ours(findings []policy.Finding) []policy.Finding {
	return slices.DeleteFunc(findings, func(f policy.Finding) bool { return f.Module != Module{}.Name() })
}

// rules returns the rules of findings with their details, sorted by name.
func rules(findings []policy.Finding) string {
	var all []string
	for _, f := range findings {
		all = append(all, strings.TrimSpace(f.Rule+" "+f.Detail))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestNames(t *testing.T) {
	const exe = "attachment.banned extension exe"
	for _, c := range []struct{ name, want string }{
		{"report.pdf", ""},
		{"exe", ""},
		{"", ""},
		{"...", ""},
		{"my.exe.notes.txt", ""},
		{"holiday in Rome 2024-05-03 (2).jpeg", ""},
		{"naïve résumé – Grüße 報告書.docx", ""},
		{"setup.exe", exe},
		{"SETUP.ExE", exe},
		{".exe", exe},
		{"photos.library-ms", "attachment.banned extension library-ms"},
		// Folders are not part of the name.
		{"photos.exe/cat.jpg", ""},
		{"photos.exe/", ""},
		{`C:\temp\setup.exe`, exe},
		{"../../setup.exe", exe},
		{"a／setup．exe", exe},
		// A NUL: programs use one half, the other, or both joined.
		{"setup.exe\x00.txt", exe + ", name.trick NUL"},
		{"readme.txt\x00.exe", exe + ", name.double extension exe, name.trick NUL"},
		{"setup.e\x00xe", exe + ", name.trick NUL"},
		{"readme.txt\x00", "name.trick NUL"},
		// Endings that Windows drops.
		{"setup.exe.", exe},
		{"setup.exe. . .", exe},
		{"setup.exe \t\u3000", exe},
		{"setup.exe::$DATA", exe + ", name.trick stream"},
		{"setup.exe:s:$Data. ", exe + ", name.trick stream"},
		{"setup.exe:", exe},
		{"setup.exe.{00021401-0000-0000-C000-000000000046}", exe + ", name.trick class"},
		{"readme.txt.{3050f4d8-98B5-11CF-BB82-00AA00BDCE0B}", "name.trick class"},
		{"notes {1}.txt", ""},
		{"notes.{draft}", ""},
		// Characters that look like letters and dots.
		{"setup．exe", exe},
		{"setup。exe", exe},
		{"setup․exe", exe},
		{"setup.ｅｘｅ", exe},
		{"setup.𝐞𝐱𝐞", exe},
		{"setup.e\u200Bxe", exe},
		{"setup.ex\u00ADe", exe},
		{"setup.ex\uFE0Fe", exe},
		{"setup.ex\U000E0100e", exe},
		{"setup\uFE52exe", exe},
		{"setup.exe\u2026", exe},
		{"setup.\r\n exe", exe},
		{"setup.exe\x7F", exe},
		// An invalid octet in the extension is kept, which makes it another extension.
		{"setup.\xFFexe", ""},
		// Characters that change the direction of writing.
		{"invoice\u202Efdp.exe", exe + ", name.rtl"},
		{"invoice\u2067.pdf", "name.rtl"},
		{"דוח\u200F.pdf", ""},
		{"\u202Bדוח Q3\u202C.pdf", "name.unusual direction"},
		{"\u202Bדוח pdf\u202C.py", "name.rtl"},
		{"\u202Areport.docx", "name.unusual direction"},
		{"\u202D+44 20 7946 0000\u202C.vcf", "name.unusual direction"},
		{"דוח\u202Efdp.doc", "name.rtl"},
		// Two extensions.
		{"invoice.pdf.exe", exe + ", name.double extension exe"},
		{"invoice.pdf .exe", exe + ", name.double extension exe"},
		{"invoice            .exe", exe + ", name.double extension exe"},
		{"invoice⠀⠀⠀⠀⠀.exe", exe + ", name.double extension exe"},
		{"invoice    .exe", exe},
		{"setup-1.2.exe", exe},
		{"invoice.pdf            .txt", ""},
		// Pieces of archives.
		{"backup.7z.001", "archive.volume"},
		{"backup.001", "archive.volume"},
		{"backup.7z.014", "archive.volume"},
		{"backup.part1.rar", "archive.volume"},
		{"backup.part02.rar", "archive.volume"},
		{"backup.PART10.RAR", "archive.volume"},
		{"backup.zip.002", "archive.volume"},
		{"backup.r00", "archive.volume"},
		{"backup.z01", "archive.volume"},
		{"invoice.123", ""},
		{"part.rar", ""},
		{"backup.part.rar", ""},
		{"backup.7z", ""},
		{"song.mp3", ""},
		{"report.2024", ""},
		{"a.partner.rar", ""},
	} {
		got := rules(judge(t, Module{}, &filter.Part{Path: "1", Names: []string{c.name}}))
		if got != c.want {
			t.Errorf("%q: %s, want %s", c.name, got, c.want)
		}
	}
}

// Of a very long name, the start and the end are read.
func TestLongNames(t *testing.T) {
	long := strings.Repeat("a", 100<<10)
	for _, name := range []string{long + ".exe", "x.exe\x00" + long, "x.exe" + strings.Repeat(".", 100<<10)[:nameSize] + strings.Repeat(" ", 100<<10)} {
		if got := rules(judge(t, Module{}, &filter.Part{Names: []string{name}})); !strings.Contains(got, Rules[banned].Name) {
			t.Errorf("a name of %d octets: %q", len(name), got)
		}
	}
}

func TestTypes(t *testing.T) {
	body, attached := &mime.Part{}, &mime.Part{Attached: true}
	for name, c := range map[string]struct {
		part filter.Part
		want string
	}{
		"program as text":    {filter.Part{Names: []string{"a.txt"}, Types: []unpack.Type{unpack.TypePE}}, "attachment.banned type pe, type.mismatch pe named text"},
		"program as PDF":     {filter.Part{Names: []string{"a.pdf"}, Types: []unpack.Type{unpack.TypeELF}}, "attachment.banned type elf, type.mismatch elf named pdf"},
		"program as picture": {filter.Part{Declared: []string{"image/png"}, Types: []unpack.Type{unpack.TypePE}}, "attachment.banned type pe"},
		"second type":        {filter.Part{Types: []unpack.Type{unpack.TypePNG, unpack.TypePE}}, "attachment.banned type pe"},
		"declared":           {filter.Part{Declared: []string{"text/plain", "application/x-msdownload"}}, "attachment.banned declared application/x-msdownload"},
		"each name":          {filter.Part{Names: []string{"a.txt", "a.exe", "a.js"}}, "attachment.banned extension exe, attachment.banned extension js"},
		"twice the same":     {filter.Part{Names: []string{"a.exe", "b.exe"}}, "attachment.banned extension exe"},
		"cab":                {filter.Part{Types: []unpack.Type{unpack.TypeCAB}}, "attachment.banned type cab"},
		"iso":                {filter.Part{Types: []unpack.Type{unpack.TypeISO}}, "attachment.banned type iso"},
		"shortcut":           {filter.Part{Types: []unpack.Type{unpack.TypeLNK}}, "attachment.banned type lnk"},
		"onenote":            {filter.Part{Types: []unpack.Type{unpack.TypeOneNote}}, "attachment.banned type onenote"},
		"document":           {filter.Part{Names: []string{"a.docx"}, Types: []unpack.Type{unpack.TypeDocx}}, ""},
		"unknown vendor":     {filter.Part{Names: []string{"a.docx"}, Types: []unpack.Type{unpack.TypeZip}}, ""},
		"table of a site":    {filter.Part{Names: []string{"a.xls"}, Types: []unpack.Type{unpack.TypeHTML}}, ""},
		"picture as PDF":     {filter.Part{Names: []string{"a.pdf"}, Types: []unpack.Type{unpack.TypePNG}}, "type.mismatch png named pdf"},
		"JPEG as PNG":        {filter.Part{Names: []string{"a.png"}, Types: []unpack.Type{unpack.TypeJPEG}}, ""},
		"made by us":         {filter.Part{Names: []string{"a.vbs"}, Types: []unpack.Type{unpack.TypeScript}, Made: true}, ""},
		"patch in the text":  {filter.Part{MIME: body, Text: true, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"script attached":    {filter.Part{MIME: attached, Text: true, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"script named":       {filter.Part{MIME: body, Names: []string{"a"}, Text: true, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"script in archive":  {filter.Part{Text: true, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"script as text":     {filter.Part{Names: []string{"build.txt"}, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"source attached":    {filter.Part{MIME: attached, Names: []string{"a.py"}, Types: []unpack.Type{unpack.TypeScript}}, "attachment.hidden extension py"},
		"source in archive":  {filter.Part{Names: []string{"a.py"}, Types: []unpack.Type{unpack.TypeScript}}, ""},
		"hidden by Outlook":  {filter.Part{Names: []string{"a.pyw", "b.rdp", "c.theme", "d.iqy"}}, "attachment.banned extension iqy, attachment.banned extension pyw, attachment.banned extension rdp, attachment.banned extension theme"},
		"locked":             {filter.Part{Names: []string{"a.exe"}, Encrypted: true}, "attachment.banned extension exe"},
		"page as text":       {filter.Part{MIME: body, HTML: true}, ""},
		"page as file":       {filter.Part{MIME: attached, HTML: true}, "attachment.html"},
		"page in archive":    {filter.Part{Parent: &filter.Part{Types: []unpack.Type{unpack.TypeZip}}, HTML: true}, "attachment.html"},
		"table of workbook":  {filter.Part{Parent: &filter.Part{Types: []unpack.Type{unpack.TypeXlsx}}, HTML: true}, ""},
	} {
		findings := judge(t, Module{}, &c.part)
		if got := rules(findings); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		for _, f := range findings {
			if (f.Rule == Rules[banned].Name) != (f.Force == policy.Reject) {
				t.Errorf("%s: %s forces %v", name, f.Rule, f.Force)
			}
		}
	}
}

// Some types can only be recognised at the end of the octets.
func TestTypesThatShowLate(t *testing.T) {
	s := Module{}.Open(nil, &filter.Envelope{}, nil).(*scanner)
	defer s.Close()
	p := &filter.Part{Types: []unpack.Type{unpack.TypePNG}}
	s.OpenPart(p)
	p.Types = append(p.Types, unpack.TypeCAB)
	s.ClosePart(p)
	if got := rules(s.said); got != "attachment.banned type cab" {
		t.Errorf("said %q", got)
	}
}

// A disc image is recognised at 32 KiB, however it is cut.
func TestDiscs(t *testing.T) {
	image := make([]byte, 40<<10)
	for mark, want := range map[string]string{"CD001": "attachment.banned type iso", "BEA01": "attachment.banned type udf", "CD002": ""} {
		copy(image[discMarkAt:], mark)
		for _, size := range []int{1, 3, 2048, discMarkAt, discMarkAt + 2, len(image)} {
			s := Module{}.Open(nil, &filter.Envelope{}, nil).(*scanner)
			p, other := &filter.Part{}, &filter.Part{}
			s.OpenPart(other)
			s.OpenPart(p)
			for piece := range slices.Chunk(image, size) {
				s.PartData(p, piece)
				s.PartData(other, []byte("CD001"))
			}
			s.ClosePart(p)
			s.ClosePart(other)
			if got := rules(s.said); got != want {
				t.Errorf("%s in pieces of %d: %q, want %q", mark, size, got, want)
			}
			s.Close()
		}
	}
}

// Each recipient's own list applies. If all lists refuse a file, there is one finding. The
// recipients are a, whose list has txt and exe, b, whose list has exe, and c, who has the default
// list.
func TestRecipientsHaveTheirOwnLists(t *testing.T) {
	scopeOf := scopes(t, map[string][]string{"a": {"txt", "exe"}, "b": {"exe"}})
	for _, c := range []struct {
		to, names string
		want      string // the findings, and those that apply to each recipient
	}{
		{"", "a.exe a.txt", "1"},
		{"a", "a.exe a.txt a.js", "2 a: exe txt"},
		{"c", "a.exe a.txt a.js", "2 c: exe js"},
		{"aaa", "a.txt", "1 a: txt a: txt a: txt"},
		{"abc", "a.exe", "1 a: exe b: exe c: exe"},
		{"abc", "a.txt", "1 a: txt b: c:"},
		{"abc", "a.js", "1 a: b: c: js"},
		{"ac", "a.js a.txt a.exe", "3 a: txt exe c: js exe"},
		{"bc", "a.txt", "0 b: c:"},
	} {
		var to []filter.Recipient
		for _, local := range c.to {
			to = append(to, filter.Recipient{Scope: scopeOf(string(local))})
		}
		parts := []*filter.Part{{Path: "1.2", Names: strings.Fields(c.names)}}
		found := ours(filtertest.Run(t, driven{Module{}, parts}, filtertest.Message{Envelope: filter.Envelope{Recipients: to}, Content: []byte("x")}).Findings)
		got := fmt.Sprint(len(found))
		for i, one := range to {
			got += " " + c.to[i:i+1] + ":"
			for _, f := range holdFor(found, one) {
				got += strings.TrimPrefix(f.Detail, "extension")
			}
		}
		if got != c.want {
			t.Errorf("%s to %q: %s, want %s", c.names, c.to, got, c.want)
		}
	}
}

// The score of a rule counts once for each recipient, whatever their lists are.
func TestScoresCountOnceForEachRecipient(t *testing.T) {
	scopeOf := scopes(t, map[string][]string{"a": {"txt", "exe"}, "b": {"exe"}})
	to := []filter.Recipient{{Scope: scopeOf("a")}, {Scope: scopeOf("b")}}
	for _, names := range [][]string{{"a.pdf.txt", "a.pdf.exe"}, {"a.pdf.exe", "a.pdf.txt"}} {
		parts := []*filter.Part{{Names: names}}
		found := ours(filtertest.Run(t, driven{Module{}, parts}, filtertest.Message{Envelope: filter.Envelope{Recipients: to}, Content: []byte("x")}).Findings)
		for _, one := range to {
			score := 0.0
			for _, f := range holdFor(found, one) {
				score += f.Score
			}
			if score != Rules[double].Score {
				t.Errorf("%v: score %v, want %v", names, score, Rules[double].Score)
			}
		}
	}
}

// Many refusals by one list do not hide a refusal by another one.
func TestManyFilesOfOneList(t *testing.T) {
	scopeOf := scopes(t, map[string][]string{"a": {"txt"}, "b": {"exe"}})
	to := []filter.Recipient{{Scope: scopeOf("a")}, {Scope: scopeOf("b")}}
	var parts []*filter.Part
	for i := range 1000 {
		parts = append(parts, &filter.Part{Path: fmt.Sprintf("1/%d", i), Names: []string{"a.txt"}})
	}
	parts = append(parts, &filter.Part{Path: "2", Names: []string{"a.exe"}})
	found := ours(filtertest.Run(t, driven{Module{}, parts}, filtertest.Message{Envelope: filter.Envelope{Recipients: to}, Content: []byte("x")}).Findings)
	if len(found) != mostFindings+1 || len(holdFor(found, to[1])) != 1 {
		t.Errorf("%d findings, %d of them for the second list", len(found), len(holdFor(found, to[1])))
	}
}

// holdFor returns the findings that apply to a recipient.
func holdFor(found []policy.Finding, to filter.Recipient) (hold []policy.Finding) {
	for _, f := range found {
		if f.Only == nil || f.Only == to.Scope.Attachments() {
			hold = append(hold, f)
		}
	}
	return hold
}

// scopes returns a function that returns the Scope of a mailbox. The mailboxes in extensions have a
// list that refuses only these.
func scopes(t testing.TB, extensions map[string][]string) func(local string) *policy.Scope {
	t.Helper()
	settings := policy.Settings{Mailboxes: map[string]policy.Level{}}
	for local, refused := range extensions {
		list, err := ParseList(Settings{Bare: true, Ban: Choice{Extensions: refused}})
		if err != nil {
			t.Fatal(err)
		}
		settings.Mailboxes[local+"@y.test"] = policy.Level{Attachments: &policy.Opaque{Name: local, Value: list}}
	}
	snapshot, err := policy.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	return func(local string) *policy.Scope {
		return snapshot.Scope(policy.Mailbox{Local: local, Domain: "y.test"})
	}
}

// A module that publishes too many findings fails, and the message is deferred. So an archive full
// of programs must not cause too many: it is refused.
func TestManyFilesDoNotFlood(t *testing.T) {
	var parts []*filter.Part
	for i := range 10000 {
		parts = append(parts, &filter.Part{Path: fmt.Sprintf("1/%d", i), Names: []string{"a.txt.exe\x00"}, Types: []unpack.Type{unpack.TypePE}})
	}
	findings := judge(t, Module{}, parts...)
	if len(findings) != mostFindings {
		t.Errorf("%d findings", len(findings))
	}
	score := 0.0
	for _, f := range findings {
		score += f.Score
	}
	if score != Rules[double].Score+Rules[trick].Score {
		t.Errorf("score %v: a rule counts once a message", score)
	}
}

func TestManualHasTheList(t *testing.T) {
	text, err := os.ReadFile("../../docs/policy.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range slices.Concat(defaultExtensions(), attachedExtensions(), defaultTypes()) {
		if !strings.Contains(string(text), word) {
			t.Errorf("docs/policy.md does not list %s", word)
		}
	}
}

func BenchmarkNames(b *testing.B) {
	for _, c := range []struct{ kind, name string }{
		{"plain", "holiday-2024-05-03.jpeg"},
		{"unicode", "Prüfbericht – März.pdf"},
	} {
		b.Run(c.kind, func(b *testing.B) {
			s := Module{}.Open(nil, &filter.Envelope{}, nil).(*scanner)
			defer s.Close()
			p := &filter.Part{Names: []string{c.name}, Types: []unpack.Type{unpack.TypePDF, unpack.TypeJPEG}}
			b.ReportAllocs()
			for b.Loop() {
				s.OpenPart(p)
				s.ClosePart(p)
			}
		})
	}
}

func TestHarmlessFiles(t *testing.T) {
	const download, double = "application/x-msdownload", "\x00\x05\x16\x07\x00\x02\x00\x00"
	for _, c := range []struct {
		name, declared string // not declared: in an archive
		is             unpack.Type
		head           string
		banned         bool
	}{
		{"divider@shop.com", "image/png", unpack.TypePNG, "", false},
		{"a.jpg@shop.app", "application/octet-stream", unpack.TypeJPEG, "", false},
		{"divider@shop.com", "image/png", unpack.TypeText, "", true},
		{"divider@shop.com", "image/png", unpack.TypeSVG, "", true},
		{"divider@shop.hta", "image/png", unpack.TypePNG, "", true},
		{"invoice.pdf", download, unpack.TypePDF, "", false},
		{"list.csv", download, unpack.TypeText, "", false},
		{"invoice.pdf", download, unpack.TypeText, "", true},
		{"invoice", download, unpack.TypePDF, "", true},
		{"invoice.pdf", "application/hta", unpack.TypePDF, "", true},
		{"__MACOSX/._firm.com", "", unpack.TypeApple, double, false},
		{"site/._chart.js", "", unpack.TypeApple, double, false},
		{"__MACOSX/._firm.com", "", unpack.TypeText, "run", true},
		{"__MACOSX/firm.com", "", unpack.TypeApple, double, true},
		{"__MACOSX/._run.bat", "", unpack.TypeApple, double, true},
	} {
		p := &filter.Part{Names: []string{c.name}, Types: []unpack.Type{c.is}, Head: []byte(c.head)}
		if c.declared != "" {
			p.MIME, p.Declared = new(mime.Part), []string{c.declared}
		}
		if got := rules(judge(t, Module{}, p)); strings.Contains(got, "attachment.banned") != c.banned {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// No content excuses an extension that the settings ban.
func TestChosenBanHolds(t *testing.T) {
	part := &filter.Part{Names: []string{"parts.lib"}, Head: []byte(strings.Repeat("* a diode\n", 10))}
	for list, want := range map[*List]bool{DefaultList: false, must(ParseList(Settings{Ban: Choice{Extensions: []string{"lib"}}})): true} {
		s := scanner{shares: []share{{list: list}}}
		if s.OpenPart(part); s.shares[0].refused != want {
			t.Errorf("%s; want a refusal: %v", rules(s.said), want)
		}
	}
}

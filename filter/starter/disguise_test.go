package starter

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"sluice/filter"
	"sluice/test/smtptest"
)

// A spelling writes some share of the letters in plain as those at the same place in alike.
type spelling struct {
	name, plain, alike string
	share              float64
}

var spellings = []spelling{
	{"three letters", "aeo", "аео", 1},
	{"all letters", "acdehijopqswxyABCEHIJKMOPSTXY", "асԁеһіјорԛѕԝхуАВСЕНІЈКМОРЅТХУ", 1},
	{"a random share", "aaceikooopuvxyABEHIKMNOPTXYZ", "аαсеікоοօρυνхуΑΒΕΗΙΚΜΝΟΡΤΧΥΖ", 0.3},
	{"Latin letters in Russian", "аеорсухАВЕКМНОРСТХ", "aeopcyxABEKMHOPCTX", 0.7},
	{"small capitals", "abcdefghijklmnopqrstuvwyz", "ᴀʙᴄᴅᴇꜰɢʜɪᴊᴋʟᴍɴᴏᴘǫʀꜱᴛᴜᴠᴡʏᴢ", 1},
	{"mathematical letters", "abcdefghijklmnopqrstuvwxyz", "𝐚𝐛𝐜𝐝𝐞𝐟𝐠𝐡𝐢𝐣𝐤𝐥𝐦𝐧𝐨𝐩𝐪𝐫𝐬𝐭𝐮𝐯𝐰𝐱𝐲𝐳", 1},
}

var (
	nonBlank    = regexp.MustCompile(`[^\s\p{Z}]+`)
	latinLetter = regexp.MustCompile(`[a-zA-Z]`)
	// working matches what would no longer work in other letters: addresses, codes and "Re:".
	working = regexp.MustCompile(`[@/=\d]|\w\.\w|\[link]|^(?i:re|fwd?|aw):`)
)

func (s spelling) respell(text string, random *rand.Rand) string {
	plain, alike := []rune(s.plain), []rune(s.alike)
	return nonBlank.ReplaceAllStringFunc(text, func(word string) string {
		// Latin letters in a word that has some already would undo its disguise.
		if working.MatchString(word) || latinLetter.MatchString(s.alike) && latinLetter.MatchString(word) {
			return word
		}
		return strings.Map(func(r rune) rune {
			first := slices.Index(plain, r)
			if first < 0 || random.Float64() >= s.share {
				return r
			}
			return alike[first+random.IntN(strings.Count(s.plain, string(r)))]
		}, word)
	})
}

// respellPage changes only the text of a page.
func respellPage(page string, spell func(string) string) string {
	var out strings.Builder
	for z, inCode := html.NewTokenizer(strings.NewReader(page)), false; ; {
		switch kind := z.Next(); {
		case kind == html.ErrorToken:
			return out.String()
		case kind == html.TextToken && !inCode:
			out.WriteString(html.EscapeString(spell(string(z.Text()))))
		default:
			out.Write(z.Raw())
			name, _ := z.TagName()
			inCode = kind == html.StartTagToken && strings.Contains(" style script noscript title textarea xmp iframe noembed noframes ", " "+string(name)+" ")
		}
	}
}

// rewrite writes an entity with its subject, its author's name and its text in another spelling.
func rewrite(out *strings.Builder, header textproto.MIMEHeader, body io.Reader, spell func(string) string) {
	words := mime.WordDecoder{CharsetReader: charset.NewReaderLabel}
	if subject, err := words.DecodeHeader(header.Get("Subject")); err == nil && subject != "" {
		header.Set("Subject", mime.QEncoding.Encode("utf-8", spell(subject)))
	}
	if from, err := (&mail.AddressParser{WordDecoder: &words}).Parse(header.Get("From")); err == nil {
		from.Name = spell(from.Name)
		header.Set("From", from.String())
	}
	kind, params, _ := mime.ParseMediaType(header.Get("Content-Type"))
	var text []byte
	if isText := kind == "" || kind == "text/plain" || kind == "text/html"; isText && params["name"] == "" {
		switch strings.ToLower(header.Get("Content-Transfer-Encoding")) {
		case "base64":
			body = base64.NewDecoder(base64.StdEncoding, body)
		case "quoted-printable":
			body = quotedprintable.NewReader(body)
		}
		if decoded, err := charset.NewReaderLabel(params["charset"], body); err == nil {
			body = decoded
		}
		text, _ = io.ReadAll(body) // the rest is lost in each spelling
		if plain := strings.ToValidUTF8(string(text), "?"); kind == "text/html" || strings.Contains(plain, "</") {
			text = []byte(respellPage(plain, spell))
		} else {
			text = []byte(spell(plain))
		}
		header.Set("Content-Type", cmp.Or(kind, "text/plain")+"; charset=utf-8")
		header.Set("Content-Transfer-Encoding", "8bit")
	} else if params["boundary"] == "" {
		text, _ = io.ReadAll(body)
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		for _, value := range header[name] {
			fmt.Fprintf(out, "%s: %s\n", name, value)
		}
	}
	out.WriteString("\n" + strings.ReplaceAll(string(text), "\r", ""))
	if boundary := params["boundary"]; text == nil && boundary != "" {
		parts := multipart.NewReader(body, boundary)
		for part, err := parts.NextRawPart(); err == nil; part, err = parts.NextRawPart() {
			fmt.Fprintf(out, "\n--%s\n", boundary)
			rewrite(out, part.Header, part, spell)
		}
		fmt.Fprintf(out, "\n--%s--\n", boundary)
	}
}

// scoreSpelled returns the points that the header, the links, the phrases and the model give a message in a spelling.
func scoreSpelled(t *testing.T, message string, spell func(string) string) (points float64, rules []string) {
	m, err := mail.ReadMessage(strings.NewReader(message))
	if err != nil {
		return 0, nil
	}
	var out strings.Builder
	rewrite(&out, textproto.MIMEHeader(m.Header), m.Body, spell)
	for _, f := range pass(t, []filter.Module{Module{}, placer{Placing: stranger}}, out.String()) {
		if f.Score != 0 {
			points, rules = points+f.Score, append(rules, fmt.Sprintf("%s %.1f", f.Rule, f.Score))
		}
	}
	return points, rules
}

// findLosses describes each spelling that takes points from a message.
func findLosses(t *testing.T, name, message string, spellings []spelling) (losses []string) {
	plain, before := scoreSpelled(t, message, func(text string) string { return text })
	for i, s := range spellings {
		random := rand.New(rand.NewPCG(uint64(i), uint64(len(message))))
		if points, after := scoreSpelled(t, message, func(text string) string { return s.respell(text, random) }); points < plain-0.01 {
			losses = append(losses, fmt.Sprintf("%s with %s: %.1f points for %.1f: %q, was %q", name, s.name, points, plain, after, before))
		}
	}
	return losses
}

func TestDisguiseGainsNothing(t *testing.T) {
	smtptest.Slow(t)
	checkExamples(t, "examples/unwanted-*.tsv", spellings)
}

func TestDisguiseGainsNothingInGerman(t *testing.T) {
	checkExamples(t, "examples/unwanted-de.tsv", spellings)
}

// Only where a language has no accents of its own can all of them be undone.
func TestAccentsGainNothingInEnglish(t *testing.T) {
	checkExamples(t, "examples/unwanted-en.tsv", []spelling{
		{"dots below", "aeiouAEIOU", "ạẹịọụẠẸỊỌỤ", 1},
		{"strokes", "dhlotO", "đħłøŧØ", 1},
		{"a random share of accents", "aaceeinoosuyz", "àąçéēïñöőšùýž", 0.3},
	})
}

func TestTrueAccentsAreKept(t *testing.T) {
	for _, x := range readExamples(t) {
		if bare := shipped().undoAccents(x.Text); bare != nil {
			t.Errorf("%s is read as %.80q", x.Sender, bare)
		}
	}
}

func checkExamples(t *testing.T, pattern string, spellings []spelling) {
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatal("no examples")
	}
	for _, file := range files {
		all, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(strings.TrimSpace(string(all)), "\n") {
			cells := strings.Split(line, "\t")
			kind := [...]string{"plain", "html"}[i%2]
			message := fmt.Sprintf("From: a@x.test\nSubject: %s\nContent-Type: text/%s\n\n%s\n", cells[2], kind, cells[3])
			for _, loss := range findLosses(t, fmt.Sprintf("%s:%d", file, i+1), message, spellings) {
				t.Error(loss)
			}
		}
	}
}

// TestDisguiseOfPublicSpam reads the files *.eml below $SLUICE_MAIL/spam. One in 5,000 may lose points: a short subject
// can become a true word of another language, as "Hi" becomes the Ukrainian "Ні".
func TestDisguiseOfPublicSpam(t *testing.T) {
	root := os.Getenv("SLUICE_MAIL")
	if root == "" {
		t.Skip("corpora: SLUICE_MAIL is not set")
	}
	names, _ := filepath.Glob(filepath.Join(root, "spam", "*", "*.eml"))
	if len(names) == 0 {
		t.Skip("corpora: SLUICE_MAIL has no spam")
	}
	var losses []string
	for _, name := range names {
		message, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		losses = append(losses, findLosses(t, name, string(message), spellings)...)
	}
	t.Logf("%d of %d respelled messages have fewer points:\n%s", len(losses), len(names)*len(spellings), strings.Join(losses, "\n"))
	if len(losses) > len(names)*len(spellings)/5000 {
		t.Fail()
	}
}

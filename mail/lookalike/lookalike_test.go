package lookalike

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

func TestNames(t *testing.T) {
	for name, c := range map[string]struct{ yes, no string }{
		"Ann Lee": {
			"ann lee|ANN LEE|Lee, Ann|Dr. Ann M. Lee (CEO)|Ánn Lée|Аnn Lее|ΑΝΝ LΕΕ|Ann Iee|Ann 1ee|AnnLee|LeeAnn|A n n  L e e|ann.lee|An\u200bn Lee|𝐀𝐧𝐧 𝐋𝐞𝐞|ᴀɴɴ ʟᴇᴇ|🅐🅝🅝 🅻🅴🅴|Ａｎｎ Ｌｅｅ|Ann\u3164 Lee",
			"Ann|Lee|Joann Lee|Ann Leeds|Anna Lee|Ann Roe and Bob Lee|",
		},
		"Jörg Müller":   {"Joerg Mueller|Jorg Muller|JÖRG MÜLLER|Jörg Rnüller|J0rg Muller", "Jörg Möller|Jürg Müller"},
		"Søren Weiß":    {"Soren Weiss|Soeren Weiss|SØREN WEISS|Soren VVeiss", "Soren Weis"},
		"Νίκος Παππάς":  {"ΝΙΚΟΣ ΠΑΠΠΑΣ|νικος παππας", "Νίκη Παππά"},
		"Иван Петров":   {"ПЕТРОВ ИВАН|Ивaн Пeтpoв", "Иван Петрович"},
		"山田 太郎":         {"山田太郎|山田太郎社長|太郎 山田", "山田花子"},
		"Li Li":         {"Li Li|LiLi", "Li Wei"},
		"Pat O'Connell": {"Pat OConnell|O’Connell, Pat", "Pat Connell"},
	} {
		n := NewName(name)
		for want, texts := range map[bool]string{true: c.yes, false: c.no} {
			for text := range strings.SplitSeq(texts, "|") {
				if n.IsIn(Words(text)) != want {
					t.Errorf("%q in %q: want %v", name, text, want)
				}
			}
		}
	}
}

func TestDomains(t *testing.T) {
	for _, c := range []struct{ own, others, want string }{
		{"millbrook.com", "rnillbrook.com mil1br00k.com millbrооk.com mill-brook.net míllbrook.com a.miIlbrook.com", "similar letters"},
		{"millbrook.com", "milbrook.com millbrooks.com millborok.com millbrock.com", "one slip"},
		{"mail.millbrook.com", "millbrook.co millbrook.co.uk", "another ending"},
		{"millbrook.com", "millbrook-com.net millbrookcom.xyz millbrook.com.evil.net", "the domain as a name"},
		{"millbrook.com", "millbrook.com news.millbrook.com millbrook.github.io millbrook.zendesk.com hillbrook.org millstone.com millbrook.community.net com", ""},
		{"acme.com", "acne.com acmes.com", ""},
		{"abc.com", "abc.org abd.com", ""},
		{"y.test", "x.test y.example yy.test", ""},
		{"y.test", "у.test", "similar letters"},
		{"bücher.test", "bucher.test", "similar letters"},
	} {
		own := domain(t, c.own)
		for other := range strings.FieldsSeq(c.others) {
			if d := domain(t, other); d.Imitates(&own) != c.want {
				t.Errorf("%s for %s: %q, want %q", other, c.own, d.Imitates(&own), c.want)
			}
		}
	}
}

func domain(t *testing.T, name string) Domain {
	encoded, err := idna.Lookup.ToASCII(name)
	if err != nil {
		t.Fatal(err)
	}
	return NewDomain(encoded)
}

// checkText checks that a name shows itself, and that no domain imitates itself.
func checkText(t *testing.T, text string) {
	if words := Words(text); utf8.ValidString(text) && len(words) > 0 && !NewName(text).IsIn(Words("Mr "+text+" (x)")) {
		t.Errorf("%q does not show itself", text)
	}
	if d := NewDomain(text); d.Imitates(&d) != "" {
		t.Errorf("%q imitates itself", text)
	}
}

func TestNoise(t *testing.T) {
	letters := []rune("amIl10 .-ßüΝς山\u0301\u200bﬁxn")
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		text := make([]rune, r.IntN(12))
		for i := range text {
			text[i] = letters[r.IntN(len(letters))]
		}
		checkText(t, string(text))
	}
}

func FuzzText(f *testing.F) {
	f.Add("xn--bcher-kva.test")
	f.Fuzz(checkText)
}

func TestNamesFromDirectories(t *testing.T) {
	for _, c := range []struct {
		entry, shown string
		want         bool
	}{
		{"Prof. Dr. Jürgen Müller", "Juergen Mueller", true},
		{"Omar Reyes | Acme", "Omar Reyes", true},
		{"Omar Reyes (Sales) - Acme", "Reyes, Omar", true},
		{"Omar Reyes, Head of Sales", "Omar Reyes", true},
		{"Omar J. Reyes Jr., PhD", "Omar Reyes", true},
		{"Mary Ann Kowalski", "Mary Kowalski", true},
		{"Kowalski, Mary Ann", "Mary Kowalski", true},
		{"Mary Ann Kowalski", "Mary Ann Roe", false},
		{"van der Berg, Jan", "Eva van der Berg", false},
		{"Dr. Müller", "Eva Müller", false},
		{"Customer Service | Acme", "Shop Customer Service", false},
		{"The Acme Team", "The Shop Team", false},
	} {
		if NewName(c.entry).IsIn(Words(c.shown)) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

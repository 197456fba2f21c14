package links

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/internal/css"
	vocabulary "sluice/filter/internal/markup"
	"sluice/test/smtptest"
)

// compose joins n random items of a list, in which "|" separates and N is a number.
func compose(r *rand.Rand, n int, list string) string {
	items := strings.Split(list, "|")
	var b strings.Builder
	for range n {
		b.WriteString(strings.ReplaceAll(items[r.IntN(len(items))], "N", strconv.Itoa(r.IntN(1000))))
	}
	return b.String()
}

// readMail returns all that other modules learn from a page.
func readMail(t *testing.T, page string, sizes ...int) string {
	var pages vocabulary.Pages
	var shown, seen, links []byte
	m := filtertest.Message{Content: []byte(page), Subscribe: func(ch *filter.Channel) {
		vocabulary.Collect(ch, &pages)
		collectVisible(ch, &seen)
		filter.Links.Subscribe(ch, func(l filter.Link) { links = fmt.Appendln(links, l) })
		filter.Shown.Subscribe(ch, func(s filter.ShownText) { shown = fmt.Appendf(shown, "%v %q\n", s.Quoted, s.Text) })
	}}
	findings := ours(filtertest.Run(t, drive{html: true, mail: true}, m, sizes...).Findings)
	if pages.Count() == 0 || len(shown) == 0 {
		t.Fatalf("%q has no names or no text", page)
	}
	return fmt.Sprintln(findings, pages.Names, pages.Count(), pages.Pictures, pages.Shown, pages.Hidden, string(links), string(shown), string(seen))
}

// Single octets never reach repeatTag and readLayout, so they show what those must do.
func TestRepeatedTags(t *testing.T) {
	smtptest.Slow(t)
	checkRepeatedTags(t, 150)
}

func TestSomeRepeatedTags(t *testing.T) { checkRepeatedTags(t, 30) }

func checkRepeatedTags(t *testing.T, pages int) {
	r := rand.New(rand.NewPCG(1, 2))
	layout := "<tr>|</tr>|</td>|<TD align=\"left\" style=\"color:red;margin:0\">|<td title='a>b'>|<o:p>|</div>|</div>|</span>|<br/>| |\r\n|\n    |\t|"
	others := `<style>.a,#b p{display:none}</style>|<p class="c a">|<div id=b>|<i hidden>|</i>|<table bgcolor="black">|</table>|` +
		`<b>|</b>|<span style="font-size:0">|<p style="font-size:9px">|<div style="display:none">|<img>|<blockquote>|</blockquote>|` +
		`<a href="http://a.test/N">|</a>|<td background="http://b.test/">|<td style="a:url(//c.test)">|<td title="<a href=//dN.test>">|` +
		`<!--[if mso]><tr> <td style="top:0"><![endif]-->|<!--|-->|word|$1|,000|million|www.|example.com| [dot] |&nbsp;|é|< |` +
		`<td style="widthN:0;` + strings.Repeat("top:0;", 100) + `">|` + strings.Repeat(" ", longestIndent)
	for range pages {
		page := "<p>Dear" + compose(r, 20<<r.IntN(7), strings.Repeat(layout, 1+r.IntN(8))+others)
		want := readMail(t, page, slices.Repeat([]int{1}, len(page))...)
		for _, sizes := range [][]int{nil, filtertest.RandomSizes(r, len(page))} {
			if got := readMail(t, page, sizes...); got != want {
				t.Fatalf("%q in pieces of %v:\n%s\nwant\n%s", page, sizes, got, want)
			}
		}
	}
}

// A style does the same the first time and when it is repeated: what its declarations do one by one.
func TestRepeatedStyles(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	p := &page{s: new(scanner), markup: new(vocabulary.Pages)}
	for range 2000 {
		style := []byte(compose(r, r.IntN(12), "display:none|COLOR|font-size|margin|:|:|;|;|0|9px| |\t|\u00a0|transparent"))
		var names vocabulary.Pages
		var want css.Style
		want.DeclareAll(style)
		p.markup.Reset()
		for range 2 {
			p.beginTag(&p.html)
			p.style(&p.html, style)
			names.AddStyle(style)
			if p.styled.Style != want || !slices.Equal(p.markup.Names, names.Names) || p.markup.Count() != names.Count() {
				t.Fatalf("%q: %v %v, want %v %v", style, p.styled.Style, p.markup.Names, want, names.Names)
			}
		}
	}
}

func TestUsualAddresses(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	usual := 0
	for range 20_000 {
		raw := []byte(compose(r, 1, "http://|https://") + compose(r, r.IntN(4), "a.test|a.test|b|.|-|xn--|1|0x1|A|:80|@") +
			"/" + compose(r, r.IntN(6), "path|N|/|.|..|?|#|%41|%2f|%|\\| |\t|é|&"))
		var got, want canon
		if !got.parseUsual(raw) {
			continue
		}
		usual++
		if !want.parse(raw) || string(got.out) != string(want.out) || got.host != want.host || got.hostEnd != want.hostEnd ||
			got.tricks != want.tricks || string(got.fragment) != string(want.fragment) {
			t.Fatalf("%q: %+v, want %+v", raw, got, want)
		}
	}
	if usual < 2000 {
		t.Errorf("only %d addresses were usual", usual)
	}
}

// Text with padding is counted and folded as its characters are one by one.
func TestPadding(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		text := []byte(compose(r, r.IntN(20), " | |\u00a0|\u034f|\u00ad|\u200c|\u2007|\u3000|\u0085|\xff|é|a|\x01|\v|eight\r\n\x0e!\x1f\b\tor more"))
		var visible, letters int
		var want []byte
		for b := text; len(b) > 0; {
			c, n := utf8.DecodeRune(b)
			visible += n * btoi(!unicode.IsSpace(c))
			letters += btoi(unicode.IsLetter(c))
			if f := folded(c, false); f != 0 && n > 1 {
				want = append(want, f)
			} else {
				want = append(want, b[:n]...)
			}
			b = b[n:]
		}
		p := new(page)
		p.count(text)
		p.hidden.addHidden(text)
		p.words.add(text)
		if got := p.words.buf[:p.words.n]; p.letters != visible || len(p.hidden.letters) != letters || !bytes.Equal(got, want) {
			t.Fatalf("%q: %d %d %q, want %d %d %q", text, p.letters, len(p.hidden.letters), got, visible, letters, want)
		}
	}
	const written, want = "&nbsp;&zwnj; &#847;&shy;&#8199;&rsquo;&#x27;&shy;", "\u00a0\u200c \u034f\u00ad\u2007’'\u00ad"
	if got := string(appendText(nil, []byte(written), false)); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSourceSets(t *testing.T) {
	item := regexp.MustCompile(`[\s,]*(?:(\S*[^\s,]),+(?:\s|$)|(\S*[^\s,])[^,]*)`)
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		set, images := compose(r, r.IntN(12), "//a.test/N|//b.test/N|2x|,|,| | |\n"), ""
		for _, found := range item.FindAllStringSubmatch(set, -1) {
			images += `<img src="` + found[1] + found[2] + `">`
		}
		got, _ := drive{html: true}.run(t, `<img srcset="`+set+`">`)
		if want, _ := (drive{html: true}).run(t, images+" "); !slices.Equal(got, want) {
			t.Fatalf("%q: %v, want %v", set, got, want)
		}
	}
}

package outline

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"sluice/quarantine/bodytext"
)

const (
	plain        = "Content-Type: text/plain; charset=utf-8\r\n\r\n"
	offer, decoy = "Claim your prize", "About the meeting"
)

func multipart(kind string, parts ...string) string {
	return "Content-Type: multipart/" + kind + "; boundary=" + kind + "\r\n\r\n--" + kind + "\r\n" +
		strings.Join(parts, "\r\n--"+kind+"\r\n") + "\r\n--" + kind + "--\r\n"
}

// wantPreview compares the words of a message's texts, however it is cut.
func wantPreview(t *testing.T, message, seen, hidden string) {
	t.Helper()
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	for _, r := range []io.Reader{strings.NewReader(message), iotest.OneByteReader(strings.NewReader(message))} {
		o, err := Read(t.Context(), r)
		if err != nil || words(o.Text) != words(seen) || words(o.Hidden) != words(hidden) {
			t.Errorf("%.300q\nshows %.80q and hides %.80q, %v", message, o.Text, o.Hidden, err)
		}
	}
}

var hidingLayouts = []string{
	`<div style="font-size:0">%s</div>`, `<div style="display:none">%s</div>`, `<p hidden>%s</p>`, `<span style="visibility:hidden">%s</span>`,
	`<div style="opacity:0">%s</div>`, `<div style="max-height:0;overflow:hidden">%s</div>`, `<div style="max-height:0">%s</div>`,
	`<div style="height:0;overflow:hidden">%s</div>`, `<p style="color:#fff">%s</p>`, `<font color="white">%s</font>`,
	`<table bgcolor="#003366"><tr><td style="color:#036">%s</table>`, `<p style="color:transparent">%s</p>`,
	`<div style="position:absolute;left:-9999px">%s</div>`, `<div style="text-indent:-9999px">%s</div>`,
	`<style>.a{display:none}</style><div class="a">%s</div>`, `<div id="b">%s</div><style>#b{font-size:0}</style>`,
	`<noscript>%s</noscript>`,
	`<div style="display:none;font-size:1px;max-height:0">%s ` + strings.Repeat("&zwnj;&nbsp;&#847; &shy;", 90) + `</div>`,
}

var showingLayouts = []string{
	`<p style="font-size:11px;color:#666;overflow:hidden">%s</p>`, `<div style="font-size:0"><div style="font-size:16px">%s</div></div>`,
	`<div style="background:#000;color:#fff">%s</div>`, `<div style="visibility:hidden"><p style="visibility:visible">%s</p></div>`,
	`<style>@media print{.c{display:none}}</style><p class="c">%s</p>`,
}

func TestHiddenTextStandsApart(t *testing.T) {
	for _, layout := range hidingLayouts {
		wantPreview(t, page+fmt.Sprintf(layout, decoy)+"<p>"+offer, offer, decoy)
	}
	for _, layout := range showingLayouts {
		wantPreview(t, page+fmt.Sprintf(layout, decoy)+"<p>"+offer, decoy+" "+offer, "")
	}
	links := strings.Repeat(`<p><a href="https://shop.test/a">Open</a> the long list of all our offers</p>`, 100)
	const picture = page + `<a href="https://shop.test/"><img src="cid:1"></a>`
	for _, c := range []struct{ message, seen, hidden string }{
		{plain + `<3 display:none`, "<3 display:none", ""},
		{page + "<template>" + decoy + "</template>" + offer, offer, decoy},
		{page + "<head><title>" + decoy + "</title></head>" + offer, offer, ""},
		{page + `Cl<i hidden>About</i>aim<i hidden>the</i> your prize`, offer, "About the"},
		{page + `<div hidden><p>About</p><p><b>the</b> meeting</p></div>` + offer, offer, decoy},
		{page + `<p style="color:#fff">. |</p>` + offer, offer, ""},
		{page + strings.Repeat("&#8203;\u2800 ", bodytext.Max) + "می\u200cروم", "می\u200cروم", ""},
		{page + links + `<p class="a">` + decoy + `</p><style>.a{display:none}</style>`, strings.Repeat("Open the long list of all our offers ", 100), decoy},
		{"Content-Type: text/html; charset=iso-8859-1\r\n\r\n<meta charset=koi8-r><p hidden>B\xe4r</p><p>Z\xfcrich</p>", "Zürich", "Bär"},
		{multipart("alternative", plain+decoy, page+offer), offer, decoy},
		{multipart("alternative", page+offer, plain+decoy), offer, decoy},
		{multipart("alternative", plain+offer+" <https://shop.test/a/long/way/to/the/page>", page+offer), offer, ""},
		{multipart("alternative", plain+decoy, multipart("related", picture)), "", decoy},
		{multipart("alternative", plain+offer, page), offer, ""},
		{multipart("alternative", plain+offer, page+offer) + decoy, offer, ""},
		{mixed + decoy + "\r\n--b\r\n" + picture + "\r\n--b--\r\n", "", ""},
		{mixed + offer, offer, ""},
		{multipart("mixed", page+offer, plain+"Footer", "Content-Disposition: attachment\r\n"+page+"<p hidden>a</p>b"), offer + " Footer", ""},
	} {
		wantPreview(t, c.message, c.seen, c.hidden)
	}
}

func TestLongDecoyLeavesRoom(t *testing.T) {
	long := strings.Repeat(decoy+" ", bodytext.Max/2)
	for _, message := range []string{
		page + `<div class="a">` + long + `</div>` + offer + `<style>.a{display:none}</style>`, multipart("alternative", plain+long, page+offer),
	} {
		if o := read(t, message); o.Text != offer || strings.TrimSpace(o.Hidden) != strings.TrimSpace(long[:bodytext.Max]) {
			t.Errorf("it shows %.80q, and hides %d octets", o.Text, len(o.Hidden))
		}
	}
}

func TestEachWordIsOnItsSide(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		message, sides := page, [2]string{}
		for n := range 30 {
			side, word := random.IntN(2), fmt.Sprint("word", n)
			layouts := [][]string{showingLayouts, hidingLayouts}[side]
			message += fmt.Sprintf(layouts[random.IntN(len(layouts))], word) + "<br>"
			sides[side] += word + " "
		}
		wantPreview(t, message, sides[0], sides[1])
	}
}

func FuzzPreview(f *testing.F) {
	for _, layout := range hidingLayouts {
		f.Add(multipart("alternative", plain+decoy, page+layout))
	}
	f.Fuzz(func(t *testing.T, message string) {
		o := read(t, message)
		for _, text := range []string{o.Text, o.Hidden} {
			if len(text) > bodytext.Max || !utf8.ValidString(text) {
				t.Errorf("%d octets: %.80q", len(text), text)
			}
		}
	})
}

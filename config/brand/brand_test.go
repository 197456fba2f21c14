package brand

import (
	"bytes"
	"image"
	"image/png"
	"io"
	"strings"
	"testing"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/mail"
)

func svg(inner string) string {
	return `<svg xmlns="http://www.w3.org/2000/svg" xmlns:x="http://www.w3.org/1999/xlink">` + inner + `</svg>`
}

func picture(width, height int) string {
	var out bytes.Buffer
	_ = png.Encode(&out, image.NewGray(image.Rect(0, 0, width, height)))
	return out.String()
}

func TestLogo(t *testing.T) {
	for data, want := range map[string]string{ // a part of the error
		picture(40, 20): "",
		`<?xml version="1.0"?><!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "svg11.dtd">` + svg(`<style>.a{fill:url(#g)}</style><use x:href="#a" fill="url('#g')"/>`): "",
		svg(`<n:namedview xmlns:n="http://sodipodi.sourceforge.net/DTD/sodipodi-0.dtd"/><image href="data:image/png;base64,AAAA"/>`):                                   "",
		svg(`<script>alert(1)</script>`):                          "<script>",
		svg(`<h:script xmlns:h="http://www.w3.org/1999/xhtml"/>`): "<script>",
		svg(`<foreignObject/>`):                                   "<foreignObject>",
		svg(`<a href="javascript:alert(1)"/>`):                    "<a>",
		svg(`<set attributeName="href" to="https://x.test"/>`):    "<set>",
		svg(`<rect onLoad="alert(1)"/>`):                          "onload",
		svg(`<image x:href="https://x.test/a.png"/>`):             "outside",
		svg(`<use href="data:image/svg+xml;base64,AAAA"/>`):       "outside",
		svg(`<rect style="fill: URL( '//x.test/a')"/>`):           "outside",
		svg(`<style>@im<!-- -->port "//x.test";</style>`):         "outside",
		svg(`<style>a{fill:u\72l(//x.test)}</style>`):             "outside",
		`<?xml-stylesheet href="//x.test"?>` + svg(""):            "instruction",
		`<!DOCTYPE svg [<!ENTITY a "b">]>` + svg(""):              "entities",
		`<html><svg/></html>`:                                     "does not begin",
		svg("<g>"):                                                "well-formed",
		svg(strings.Repeat(" ", MaxLogo)):                         "64 KiB",
		picture(5000, 1):                                          "4096",
		"":                                                        "no PNG",
	} {
		logo, err := NewLogo([]byte(data))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%.150q: %v, want %q", data, err, want)
		} else if err == nil {
			if again, err := ParseLogo(logo.URL()); err != nil || string(again.Data) != data {
				t.Errorf("%.150q from its URL: %v", data, err)
			}
		}
	}
	for _, text := range []string{"brand.go", "file:brand.go", "https://x.test/a.png", "data:image/png;base64,!", "data:image/png," + svg("<script/>")} {
		if _, err := ParseLogo(text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func TestName(t *testing.T) {
	if got, err := ParseName(" <b>Acme</b>\r\nBcc: a@b.test\u202e\x00"); got != "<b>Acme</b> Bcc: a@b.test" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := ParseName(strings.Repeat("é", maxName+1)); err == nil {
		t.Error("no limit")
	}
}

func TestEveryColourCanBeRead(t *testing.T) {
	of := func(text string) rgb { c, _ := parseRGB(text); return c }
	for i := range 16 * 16 * 16 {
		colour := rgb{byte(i >> 8 * 17), byte(i >> 4 & 15 * 17), byte(i & 15 * 17)}.String()
		p := Brand{Colour: colour}.Palette()
		for _, pair := range [][2]string{
			{p.Header, p.OnHeader}, {p.Accent, p.OnAccent}, {p.DarkAccent, p.OnDarkAccent}, {p.Accent, "#f5f8f7"}, {p.DarkAccent, "#142023"},
		} {
			if c := contrast(of(pair[0]), of(pair[1])); c < 4.5 || p.Header != colour {
				t.Fatalf("%s: %v has a contrast of %.2f", colour, pair, c)
			}
		}
	}
	if got := contrast(of("#767676"), white); got < 4.54 || got > 4.55 { // WCAG's lightest grey for text
		t.Errorf("contrast %v", got)
	}
}

func TestMailContainsItsLogo(t *testing.T) {
	logo, _ := NewLogo([]byte(picture(40, 20)))
	raw, err := WriteMail(mail.Header{}, []byte("text"), []byte(logo.Image()), logo)
	if err != nil {
		t.Fatal(err)
	}
	whole, err := message.Read(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	err = whole.Walk(func(_ []int, part *message.Entity, err error) error {
		kind, _, _ := part.Header.ContentType()
		if kinds = append(kinds, kind); kind == "image/png" {
			data, _ := io.ReadAll(part.Body)
			if id := strings.Trim(part.Header.Get("Content-Id"), "<>"); !bytes.Equal(data, logo.Data) || !strings.Contains(string(logo.Image()), `"cid:`+id+`"`) {
				t.Errorf("the part %q is not the logo", id)
			}
		}
		return err
	})
	if got := strings.Join(kinds, " "); err != nil || got != "multipart/alternative text/plain multipart/related text/html image/png" {
		t.Errorf("%s, %v", got, err)
	}
}

package traits_test

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

const isLure, noLure = "svg.active svg.redirect", "!svg.active !svg.redirect"

func TestAttachedPages(t *testing.T) {
	script := func(code string) string { return "<script>" + code + "</script>" }
	text := "<p>" + strings.Repeat("Sales rose in May. ", 30)
	library := script(strings.Repeat("function sort(rows){return rows.slice()}", 300))
	const envelope = "<p>You have received a secure message from Hill Clinic.</p>"
	var cases []excuseCase
	for page, want := range map[string]string{
		script(`window.location.href = "https://a.test/#bob@y.test"`):                          isLure,
		script(`top.location='//a.test'`) + text + library:                                     isLure,
		script(`self["loc"+"ation"]['\x68ref']="ht"+"tps://a.test/"`):                          isLure,
		script(`var u = "https://a.test/"; setTimeout(() => location.replace(u + mail), 900)`): isLure,
		script(`location.assign(atob("aHR0cHM6Ly9hLnRlc3Q="))`):                                isLure,
		script(`window.open("https://a.test/", "_self")`):                                      isLure,
		script(`a = document.createElement("a"); a.href = "https://a.test/"; a.click()`):       isLure,
		script("/*" + text + text + "*/ eval(atob('" + strings.Repeat("YWxl", 9000) + "'))"):   isLure,
		script(`let page = decodeURIComponent(data); document.write(page)`):                    isLure,
		script(`new Function(String.fromCharCode(` + strings.Repeat("97,", 9000) + `))()`):     isLure,
		script(`document.write(unescape("%3Cb%3E"))`) + "<div hidden>" + text:                  isLure,
		`<body onload="location='https://a.test/'">Loading`:                                    isLure,
		`<img src=x onerror="document.location=atob(a)">`:                                      isLure,
		`<meta http-equiv="refresh" content="0;url=https://a.test/">`:                          isLure,
		`<META content="2; URL='https://a.test/'" HTTP-EQUIV=Refresh>` + text:                  isLure,
		`<meta http-equiv="refresh" content="15;https://a.test/">Wait`:                         isLure,

		// Reports.
		text + `<button onclick="location.href='https://a.test/'">June</button>` + script("var tab = location.hash"): noLure,
		"<div id=app></div>" + library + script(`function go(){location.href="https://a.test/"}; eval(atob(a))`):     noLure,
		script(`var rows = JSON.parse(atob(data)); function show(id) { location.href = "#" + id }`):                  noLure,
		script(`var location = "https://a.test/"; shop.location = "https://a.test/"`):                                noLure,
		`<meta http-equiv="refresh" content="0;url=coverage/index.html">` + script(`location.replace("a.html")`):     noLure,
		`<meta name="description" content="Open it with url=https://a.test/">`:                                       noLure,
		// Saved pages.
		`<noscript><meta http-equiv="refresh" content="0;url=https://a.test/plain"></noscript>` + text: noLure,
		`<!--[if lt IE 8]><meta http-equiv="refresh" content="0;url=https://a.test/old"><![endif]-->`:  noLure,
		`<meta http-equiv="refresh" content="900;url=https://a.test/logout">` + text:                   noLure,
		script(`if (screen.width < 600) location.href = "https://m.a.test/"`) + text:                   noLure,
		script(`setTimeout("location.href='https://a.test/logout'", 900000)`) + text:                   noLure,
		script(`document.write(unescape("%3Cscript src='https://a.test/count.js'%3E"))`) + text:        noLure,
		// Envelopes.
		envelope + `<form action="https://a.test/read" method=post><input type=submit></form>` + script("document.forms[0].submit()"): noLure,
		envelope + `<button onclick="read()">Read</button>` + script(`function read() { location.href = "https://a.test/read" }`):     noLure,
	} {
		cases = append(cases, excuseCase{"a@x.test", "Content-Type: text/html; name=a.html\n\n" + page, want})
	}
	checkExcuses(t, append(cases, excuseCase{"a@x.test", asPage + script(`location="https://a.test/"`), noLure}))
}

func TestAttachedPicturesAreJudgedLikePages(t *testing.T) {
	const bars = `<g class="bar"><rect width="15" height="40"/><text>week 1</text></g>`
	var cases []excuseCase
	for content, want := range map[string]string{
		`<script><![CDATA[var s="";for(var n of [108,111])s+=String.fromCharCode(n^7);eval(s)]]></script>`:   isLure,
		`<script>a = document.createElement("a"); a.href = atob("aHR0cHM6Ly9hLnRlc3Q="); a.click()</script>`: isLure,
		bars + `<script>bar.addEventListener("click", () => bar.classList.toggle("open"))</script>`:          "!svg.redirect",
	} {
		picture := `<svg xmlns="http://www.w3.org/2000/svg">` + content + "</svg>"
		cases = append(cases, excuseCase{"a@x.test", "Content-Type: image/svg+xml; name=a.svg\n\n" + picture, want})
	}
	checkExcuses(t, cases)
}

func TestPagesInArchives(t *testing.T) {
	for pages, want := range map[int]string{1: isLure, 3: noLure} {
		var archive bytes.Buffer
		w := zip.NewWriter(&archive)
		for i := range pages {
			file, _ := w.Create(fmt.Sprintf("%d.html", i))
			fmt.Fprintf(file, `<html><meta http-equiv="refresh" content="0;url=https://a.test/%d">`, i)
		}
		for i := range 3 { // icons are no pages
			file, _ := w.Create(fmt.Sprintf("%d.svg", i))
			fmt.Fprint(file, `<svg xmlns="http://www.w3.org/2000/svg"><rect/></svg>`)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		const header = "Content-Type: application/zip; name=a.zip\nContent-Transfer-Encoding: base64\n\n"
		checkExcuses(t, []excuseCase{{"a@x.test", header + base64.StdEncoding.EncodeToString(archive.Bytes()), want}})
	}
}

func TestExtortionInPDF(t *testing.T) {
	const text, stopped, spared = "I have hacked your webcam. Pay in Bitcoin, or all your contacts get the film. ", "text.extortion text.wallet", "!text.extortion !text.wallet"
	wallet := "1" + strings.Repeat("aB3", 11)
	beside := func(letter, text string) string {
		return "Content-Type: multipart/mixed; boundary=b\n\n--b\n\n" + letter + "\n--b\nContent-Type: application/pdf\n\n" +
			"%PDF-1.4\n1 0 obj<<>>stream\nBT (" + text + ")Tj ET\nendstream endobj\n--b--"
	}
	checkExcuses(t, []excuseCase{
		{"a@x.test", beside("See the file.", text+wallet), stopped},
		{"a@x.test", "List-Unsubscribe: <mailto:a@x.test>\n" + beside("See the file.", text+wallet), stopped},
		{"a@x.test", beside("See the file.", text), spared},
		{"a@x.test", beside("Our invoice.", "You can pay in Bitcoin. Our Bitcoin address is "+wallet), spared},
		{"a@x.test", beside(strings.Repeat("Beware of letters like this one. ", 20), text+wallet), spared},
	})
}

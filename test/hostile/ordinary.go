package hostile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// An OrdinaryCase is a good message that resembles hostile mail.
type OrdinaryCase struct {
	Name    string
	Message []byte
	Score   float64 // the highest score that it may get
}

// Ordinary returns good messages that must be delivered without a tag.
func Ordinary() []OrdinaryCase {
	return slices.Concat(largeFiles(), sourceFiles(), documentFiles(), pictureFiles(), tradeFiles())
}

// logLines returns n lines of a log, which can be compressed to a twentieth.
func logLines(n int) []byte {
	var b bytes.Buffer
	for i := range n {
		x := uint32(i) * 2654435761
		fmt.Fprintf(&b, "2026-01-01T%02d:%02d:%02dZ service[4711]: level=info request=%08x path=/api/orders status=200\n", i/3600%24, i/60%60, i%60, x)
	}
	return b.Bytes()
}

// largeFiles unpack to more than a filter reads, but with an ordinary compression ratio.
func largeFiles() []OrdinaryCase {
	log := bytes.Repeat(logLines(20_000), 18) // 34 MB
	rows := slices.Concat([]byte(`<?xml version="1.0"?><worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>`),
		bytes.ReplaceAll(log, []byte("2026-01-01T"), []byte("<row><c><v>")), []byte("</sheetData></worksheet>"))
	packed := func(name string, data []byte) []byte {
		return zipOf(zipEntry{name: name, data: data, method: deflated})
	}
	return []OrdinaryCase{
		{Name: "log in tar.gz", Message: attached("service.tar.gz", string(gzipOf("service.tar", tarOf(tarEntry{"service.log", log}))))},
		{Name: "log in zip in zip", Message: attached("logs.zip", string(packed("service.zip", packed("service.log", log))))},
		{Name: "log in zip in a mail that is attached", Message: mail(mixed("boundary=b") + "\n" + between("b", text, file("mail.eml", string(attached("log.zip", string(packed("service.log", log)))))))},
		{Name: "workbook of many rows", Message: attached("rows.xlsx", string(excelOf(zipEntry{name: "xl/worksheets/sheet1.xml", data: rows, method: deflated})))},
	}
}

// sourceFiles are source texts that resemble programs, by content or by name.
func sourceFiles() []OrdinaryCase {
	part := func(typ, name, content string) []byte {
		return mail(mixed("boundary=b") + "\n" + between("b", text, fmt.Sprintf("Content-Type: %s; name=%q\nContent-Disposition: attachment; filename=%q\n\n%s", typ, name, name, content)))
	}
	const shell = "#!/bin/sh\nset -e\nmake all\n"
	vhdl := "library ieee;\nuse ieee.std_logic_1164.all;\nentity gate is\n  port (a, b : in std_logic; q : out std_logic);\nend gate;\n"
	return []OrdinaryCase{
		{Name: "script as text", Message: part("text/plain", "build.txt", shell)},
		{Name: "script by its name", Message: part("text/x-sh", "build.sh", shell)},
		{Name: "script, type unknown", Message: attached("configure", shell)},
		{Name: "patch of a script", Message: part("text/x-patch", "0001-build.patch", "--- a/build.sh\n+++ b/build.sh\n@@ -1 +1 @@\n-#!/bin/sh\n+#!/bin/bash\n")},
		{Name: "page of PHP", Message: part("text/plain", "index.php.txt", "<?php\necho 'hello';\n")},
		{Name: "sources in zip", Message: attached("project.zip", string(zipOf(
			zipEntry{name: "project/main.py", data: []byte("#!/usr/bin/env python3\nprint('hello')\n"), method: deflated},
			zipEntry{name: "project/build.sh", data: []byte(shell)}, zipEntry{name: "project/ca.crt", data: []byte("-----BEGIN CERTIFICATE-----\n")})))},
		{Name: "VHDL", Message: part("text/x-vhdl", "gate.vhd", vhdl)},
		{Name: "VHDL as octets, comments in Latin-1", Message: attached("gate.vhd", "-- Z\xe4hler\r\n"+strings.Repeat(vhdl, 50))},
		{Name: "VHDL in zip", Message: attached("gate.zip", string(zipOf(zipEntry{name: "gate.vhd", data: []byte(vhdl), method: deflated})))},
	}
}

// documentFiles are documents with binary data that resembles archives, or with the names of other
// formats.
func documentFiles() []OrdinaryCase {
	// A printer driver's settings have their own header, and after it any data, such as a
	// cabinet.
	printer := pad(slices.Concat([]byte(utf16le("Canary 4711")), make([]byte, 300), cabOf("//settings//", noise(900))), 4500)
	theme := zipOf(zipEntry{name: "[Content_Types].xml", data: []byte(contentTypes), method: deflated},
		zipEntry{name: "theme/theme/theme1.xml", data: []byte("<a:theme/>"), method: deflated})
	word := pad([]byte{0xEC, 0xA5, 0xC1, 0}, 4096)
	record := func(id int, data []byte) []byte { return slices.Concat(le16(id), le16(len(data)), data) }
	begin := record(0x809, append([]byte{0, 6, 5, 0}, make([]byte, 12)...))
	otherBook := slices.Concat(le16(1), le16(19), []byte("\x00\x01\x01@server\x03share\x03a.xls"))
	file := func(name string, b []byte) []byte { return attached(name, string(b)) }
	book := func(entries ...zipEntry) []byte { return file("book.epub", zipOf(entries...)) }
	mime := zipEntry{name: "mimetype", data: []byte("application/epub+zip")}
	container := zipEntry{name: "META-INF/container.xml", method: deflated, data: []byte(`<?xml version="1.0"?><container xmlns="urn:oasis:names:tc:opendocument:xmlns:container"/>`)}
	return []OrdinaryCase{
		{Name: "workbook with a printer's settings", Message: file("a.xls", compoundOf(compoundFile{"Workbook", slices.Concat(begin, record(0x4D, printer), record(0x0A, nil))}))},
		{Name: "new workbook with a printer's settings", Message: file("a.xlsx", excelOf(zipEntry{name: "xl/printerSettings/printerSettings1.bin", data: printer, method: deflated}))},
		{Name: "settings at their beginning", Message: file("a.docx", wordOf("", zipEntry{name: "word/printerSettings/printerSettings1.bin", data: printer[100:], method: deflated}))},
		{Name: "document with a theme", Message: file("a.doc", compoundOf(compoundFile{"1Table", pad(slices.Concat(noise(3000), theme), 8000)}, compoundFile{"WordDocument", word}))},
		{Name: "document with a theme near its beginning", Message: file("a.doc", compoundOf(compoundFile{"WordDocument", word}, compoundFile{"1Table", pad(slices.Concat(make([]byte, 300), theme), 4096)}))},
		{Name: "presentation with a theme", Message: file("a.ppt", compoundOf(compoundFile{"PowerPoint Document", pad(slices.Concat([]byte{0, 0, 0x0E, 0x04}, le32(len(theme)), theme), 4096)}))},
		{Name: "workbook that refers to another", Message: file("a.xls", compoundOf(compoundFile{"Workbook", pad(slices.Concat(begin, record(0x1AE, otherBook), record(0x0A, nil)), 4096)}))},
		{Name: "new workbook that refers to another", Message: file("a.xlsx", excelOf(zipEntry{name: "xl/externalLinks/_rels/externalLink1.xml.rels", method: deflated,
			data: related("externalLinkPath", `file:///\\server\share\a.xlsx`).data}))},
		{Name: "table as CSV that begins like one of Excel", Message: file("a.csv", []byte("ID;Name;Open\r\n1;Anna;yes\r\nO;Else;call (later)\r\n"))},
		{Name: "e-book", Message: book(mime, container)},
		{Name: "e-book packed anew", Message: book(container, mime)},
		{Name: "e-book packed anew, folder first", Message: book(zipEntry{name: "META-INF/"}, container, mime)},
	}
}

// pictureFiles are pictures in SVG, one of which contains HTML text.
func pictureFiles() []OrdinaryCase {
	picture := func(body string) []byte {
		return attached("a.svg", `<?xml version="1.0"?><!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "http://www.w3.org/Graphics/SVG/1.1/DTD/svg11.dtd"><svg xmlns="http://www.w3.org/2000/svg">`+body+"</svg>")
	}
	const page = 0.5 // the score of attachment.html
	return []OrdinaryCase{
		{Name: "picture", Message: picture(`<style>.a{fill:red}</style><path class="a" d="M0 0L9 9"/>`), Score: page},
		{Name: "diagram with text and a link", Message: picture(`<a href="https://x.test/"><foreignObject><div xmlns="http://www.w3.org/1999/xhtml">hello</div></foreignObject></a>`), Score: page},
	}
}

package hostile

import (
	"fmt"
	"slices"
	"strings"
)

// Attach returns a letter with one file.
func Attach(name string, content []byte) []byte { return attached(name, string(content)) }

// Sign returns content inside a signature, in pieces of this size, or whole if that is 0.
func Sign(content []byte, size int) []byte {
	if size == 0 {
		return []byte(signed(der, der(0x04, string(content))))
	}
	var pieces []string
	for piece := range slices.Chunk(content, size) {
		pieces = append(pieces, der(0x04, string(piece)))
	}
	return []byte(signed(ber, ber(0x24, pieces...)))
}

var (
	quiz     = zipEntry{name: "text/quiz.js", data: []byte("function turn() {}\n")}
	bookMark = zipEntry{name: "mimetype", data: []byte("application/epub+zip")}
	manifest = zipEntry{name: "META-INF/MANIFEST.MF", data: []byte("Manifest-Version: 1.0\n")}
	dicom    = append(make([]byte, 128), "DICM\x02\x00\x00\x00UL\x04\x00"...)
)

// drawingOf returns a drawing that has a zip in records of 127 octets.
func drawingOf(entries ...zipEntry) []byte {
	for i := range 12 {
		entries = append(entries, zipEntry{name: fmt.Sprintf("materials/%s.xml", strings.Repeat("m", i+1)), data: logLines(i), method: deflated})
	}
	b := append([]byte("AC1015"), make([]byte, 5000)...)
	for record := range slices.Chunk(zipOf(entries...), 127) {
		b = append(append(b, 0x36, 1, byte(len(record))), record...)
	}
	return append(b, make([]byte, 500)...)
}

// noteOf returns a section of OneNote with one stored file, and these octets across the end of its first 4 KiB.
func noteOf(file, properties string) []byte {
	b := fmt.Appendf(nil, "\xE4\x52\x5C\x7B\x8C\xD8\xA7\x4D\xAE\xB1\x53\x78\xD0\x29\x96\xD3%4078s%s", "", properties)
	b = append(b, "\xE7\x16\xE3\xBD\x65\x26\x11\x45\xA4\xC4\x8D\x4D\x0B\x7A\x9E\xAC"...)
	return slices.Concat(b, []byte{byte(len(file))}, make([]byte, 19), []byte(file))
}

// tradeFiles have a name or a form that is rejected elsewhere.
func tradeFiles() []OrdinaryCase {
	return []OrdinaryCase{
		{"book with a quiz", Attach("guide.epub", zipOf(bookMark, quiz)), 1},
		{"worksheet of GeoGebra", Attach("circle.ggb", zipOf(quiz)), 1},
		{"notes with a picture and a site's name", Attach("may.one", noteOf("GIF89a", "a\x00.\x00c\x00o\x00m\x00")), 1},
		{"statistics with a manifest", Attach("survey.jasp", zipOf(manifest)), 1},
		{"old drawing", Attach("plan.dwg", drawingOf()), 0},
		{"numbered scans", Attach("knee.zip", zipOf(zipEntry{name: "IM.001", data: dicom}, zipEntry{name: "2.IMA", data: dicom})), 1},
		{"library of circuits", Attach("board.zip", zipOf(zipEntry{name: "parts.lib", data: logLines(2)})), 1},
		{"map", Attach("heights.img", append([]byte("EHFA_HEADER_TAG"), dicom...)), 3},
		{"assembly named like an installer", Attach("gear.pkg", dicom), 0},
		{"zip of one volume", Attach("a.zip", append([]byte("PK\x07\x08"), zipOf(zipEntry{name: "a.txt", data: logLines(1)})...)), 2},
		{"remains of an object in a text", Attach("letter.wpd", append(make([]byte, 2000), compoundOf(compoundFile{"a", dicom})[:512]...)), 2},
		{"payslip", Attach("may.pdf", pdfOf("/Encrypt << /Filter /Standard /V 2 /R 3 >>", pdfRoot)), 2},
		{"signed tender in a zip", Attach("a.zip", zipOf(zipEntry{name: "a.xlsx.p7m", data: Sign(excelOf(), 50), method: deflated})), 0},
	}
}

// tradeCases have Row 37: harmful files in the forms of tradeFiles.
func tradeCases() []Case {
	banned, script := refused("attachment.banned"), zipOf(quiz)
	return []Case{
		{37, "book named zip", Attach("guide.zip", zipOf(bookMark, quiz)), banned},
		{37, "zip named book", Attach("guide.epub", script), banned},
		{37, "book with another script", Attach("guide.epub", zipOf(bookMark, zipEntry{name: "a.vbs", data: quiz.data})), banned},
		{37, "notes with an attached file", Attach("may.one", noteOf("GIF89a", "\x9B\x1D\x00\x20")), banned},
		{37, "notes with a stored script", Attach("may.one", noteOf("echo 1", "")), banned},
		{37, "Java named as statistics", Attach("survey.jasp", zipOf(manifest, zipEntry{name: "a", data: []byte("\xCA\xFE\xBA\xBE\x00\x00\x00\x34")})), banned},
		{37, "script in a drawing", Attach("plan.dwg", drawingOf(quiz)), banned},
		{37, "closed zip behind a drawing", Attach("plan.dwg", append(make([]byte, 5000), zipOf(zipEntry{name: "a", data: dicom, method: 98})...)), refused("unpack.method")},
		{37, "numbered archive", Attach("a.001", zipOf(zipEntry{name: "a", data: dicom})[:100]), refused("archive.volume")},
		{37, "numbered script", Attach("a.js.001", logLines(2)), refused("archive.volume")},
		{37, "encrypted driver", Attach("a.zip", zipOf(zipEntry{name: "a.sys", data: logLines(2), flags: 1})), banned},
		{37, "signed script in a zip", Attach("a.zip", zipOf(zipEntry{name: "a.js.p7m", data: Sign(quiz.data, 0)})), banned},
		{37, "zip behind a signed file", Attach("a.txt.p7m", append(Sign(logLines(90), 0), script...)), banned},
		{37, "signed zip, a long s in its extension", Attach("a.zip.p7\u017F", Sign(script, 0)), banned},
		{37, "zip beside a signed file", Attach("a.txt.p7m", []byte(signed(der, der(0x0C, string(script))+der(0x04, "a")))), banned},
		{37, "signed mail that begins like a PDF", Attach("a.pdf.p7m", Sign(raw("%PDF-1.4\n"+eicarPart()), 7)), found()},
	}
}

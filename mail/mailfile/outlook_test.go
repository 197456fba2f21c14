package mailfile

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jhillyerd/enmime/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"sluice/test/hostile"
)

func wide(s string) string { return encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), s) }

// fixedProperties takes tags and values in turn.
func fixedProperties(lead int, all ...uint64) string {
	b := make([]byte, lead)
	for _, v := range all {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	return string(b)
}

// storedRTF is RTF in the form of compressed RTF, but not compressed.
func storedRTF(rtf string) string {
	b := binary.LittleEndian.AppendUint32(nil, uint32(len(rtf)+12))
	return string(binary.LittleEndian.AppendUint32(b, uint32(len(rtf)))) + "MELA\x00\x00\x00\x00" + rtf
}

// draft is a message without a header, in a Russian code page, with a file and a message attached.
func draft() string {
	const s, to, file, inner = "__substg1.0_", recipientPrefix + "#00000000/", attachmentPrefix + "#00000000/", attachmentPrefix + "#00000001/__substg1.0_3701000D/"
	russian := func(s string) string { return encoded(charmap.Windows1251, s) }
	return string(hostile.Compound(map[string]string{
		fixedStream:    fixedProperties(32, 0x3FFD0003, 1251, 0x00390040, (1797847200+11644473600)*1e7),
		s + "001A001E": "IPM.Note", s + "0037001E": russian("Счёт\r\nBcc: x"), s + "1000001E": russian("Привет\x00"),
		s + "0C1A001E": "Ann", s + "0065001E": "/O=FIRM/CN=ANN", s + "5D01001E": "ann@partner.test",
		s + "10090102":   storedRTF(`{\rtf1\ansicpg1251\fromhtml1{\fonttbl{\f0 Arial;}}{\*\htmltag64 <p>}\htmlrtf {\b x\htmlrtf0 \'c4\'e0\u8364?\htmlrtf }\htmlrtf0{\*\htmltag72 </p>}}`),
		to + fixedStream: fixedProperties(8, 0x0C150003, 2), to + s + "39FE001E": "eva@school.test",
		file + s + "3707001E": russian("счёт.js"), file + s + "37010102": "var a",
		inner + fixedStream: fixedProperties(24), inner + s + "0037001F": wide("Inner"), inner + s + "10090102": storedRTF(`{\rtf1 One\par two}`),
	}))
}

func TestOutlookFromProperties(t *testing.T) {
	m := must(enmime.ReadEnvelope(strings.NewReader(string(must(ReadOne(strings.NewReader(draft()), testLimit))))))
	if len(m.Attachments) != 1 || len(m.Errors) > 0 {
		t.Fatalf("%d attachments, %v", len(m.Attachments), m.Errors)
	}
	got := []string{m.GetHeader("From"), m.GetHeader("Cc"), m.GetHeader("Subject"), m.GetHeader("Date"), strings.TrimSpace(m.Text), strings.TrimSpace(m.HTML),
		m.Attachments[0].FileName, string(m.Attachments[0].Content)}
	want := []string{`"Ann" <ann@partner.test>`, "<eva@school.test>", "Счёт Bcc: x", "Mon, 21 Dec 2026 10:00:00 +0000", "Привет", "<p>Да€</p>", "счёт.js", "var a"}
	if !slices.Equal(got, want) {
		t.Errorf("%q\nwant %q", got, want)
	}
	inner := m.Root.BreadthMatchFirst(func(p *enmime.Part) bool { return p.ContentType == "message/rfc822" })
	if inner == nil || !strings.HasPrefix(string(inner.Content), "Subject: Inner\r\n") || !strings.HasSuffix(string(inner.Content), "\r\n\r\nOne\r\ntwo\r\n") {
		t.Errorf("the attached message: %+v", inner)
	}
}

func TestOutlookKeepsItsHeader(t *testing.T) {
	const kept = "Received: from a\r\n\tby b\r\nSubject: Offer\r\n"
	file := hostile.Compound(map[string]string{
		streamName(propClass, typeString): wide("IPM.Note"), streamName(propHTML, typeBinary): "<p>\xe4</p>",
		streamName(propHeader, typeString): wide("Microsoft Mail Internet Headers Version 2.0\r\n" + kept + "Content-Type: multipart/mixed;\r\n boundary=b\r\n\r\n--b\r\nX-Part: 1\r\n"),
	})
	want := kept + "MIME-Version: 1.0\r\nContent-Type: text/html; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n<p>=C3=A4</p>\r\n"
	if got, err := readAll(strings.NewReader(string(file))); err != nil || !slices.Equal(got, []string{want}) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestOutlookRefusals(t *testing.T) {
	many := map[string]string{}
	for i := range maxEntries + 200 {
		many[fmt.Sprint(i)] = ""
	}
	deep := strings.Repeat(attachmentPrefix+"#00000000/"+streamName(propData, typeObject)+"/", maxEmbedded+2)
	for want, streams := range map[string]map[string]string{
		"an Office document, not a message": {"WordDocument": "x"},
		"a contact":                         {streamName(propClass, typeString8): "IPM.Contact"},
		"than the limit, 4096":              many,
		"beyond the limit, 16":              {deep + fixedStream: "x"},
	} {
		if _, err := readAll(strings.NewReader(string(hostile.Compound(streams)))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

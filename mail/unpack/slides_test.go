package unpack

import (
	"slices"
	"testing"

	"sluice/test/smtptest"
)

// slideRecord is an ExOleObjStg ([MS-PPT] section 2.10.34).
func slideRecord(packed bool, file []byte) []byte {
	kind := byte(slidesPlain)
	if packed {
		kind = slidesPacked
		file = slices.Concat(make([]byte, 4), zlibbedOctets(file))
	}
	n := len(file)
	return slices.Concat([]byte{kind, 0, 0x11, 0x10, byte(n), byte(n >> 8), byte(n >> 16), 0}, file)
}

func TestSlides(t *testing.T) {
	smtptest.Long(t)
	inner := makeCFB(vbaFiles("", "Sub Auto_Open()\r\nShell x\r\nEnd Sub\r\n")...)
	word := "\x11\x10" // ends the stream, with nothing behind it
	for name, stream := range map[string][]byte{
		"packed":     slideRecord(true, inner),
		"plain":      slideRecord(false, inner),
		"behind one": slices.Concat(slideRecord(true, []byte("no file")), slideRecord(true, inner), []byte(word)),
	} {
		b := makeCFB(cfbFile{path: "PowerPoint Document", data: slices.Concat(make([]byte, 5000), stream)})
		if r := readCuts(t, TypePpt, "", b); !r.has(RuleAutoRun) || !r.finds(inner) {
			t.Errorf("%s:\n%s", name, r)
		}
		hurt(t, openOLE2, b)
	}
}

const (
	autoOpenXLSB = xlsbMark + "\x80\x01\x02xx" + "\x27\x21\x00\x00\x00\x00\x00\xFF\xFF\xFF\xFF\x0A\x00\x00\x00A\x00u\x00t\x00o\x00_\x00o\x00p\x00e\x00n\x00\x84\x01\x00"
	autoOpenSYLK = "ID;P\r\nO;E\r\nNN;Nauto_open;ER1C1\r\nC;X1;K0;EEXEC(1)\r\nE\r\n"
)

func TestTables(t *testing.T) {
	for typ, b := range map[Type][]byte{TypeXLSB: []byte(autoOpenXLSB), TypeSYLK: []byte(autoOpenSYLK)} {
		if r := readCuts(t, typ, "", b); !r.has(RuleAutoRun) {
			t.Errorf("%s:\n%s", typ, r)
		}
		hurt(t, func(b *Budget, s Sink) Reader { return Open(typ, "", b, s) }, b)
	}
}

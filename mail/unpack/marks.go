package unpack

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
)

// These are the checks of formats whose marks are short, or shared with other formats.

// isBinary reports whether h has a byte that does not occur in text. Text may begin with
// the same letters as a mark, but files of these formats have binary numbers soon after it.
func isBinary(h []byte) bool {
	return slices.ContainsFunc(h, func(c byte) bool { return c < ' ' && (c < '\b' || c > '\r') && c != 0x1B })
}

// isZipFile rules out text that begins with PK00PK, the mark of a split archive
// that has only one volume.
func isZipFile(h []byte) bool { return !at(h, 0, "PK00") || isBinary(h) }

// zstdMarks returns the marks of a normal frame and of skippable frames, which
// may come first (RFC 8878 section 3.1.2).
func zstdMarks() []string {
	marks := []string{"\x28\xB5\x2F\xFD"}
	for c := byte(0x50); c <= 0x5F; c++ {
		marks = append(marks, string([]byte{c})+"\x2A\x4D\x18")
	}
	return marks
}

// isPDF reports whether PDF readers open the file. They also open PostScript
// whose first line names PDF (ISO 32000-1 annex H.3.4.1).
func isPDF(h []byte) bool {
	line := h[:min(len(h), markRange)]
	if end := bytes.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	return at(h, 0, pdfMagic) || bytes.HasPrefix(line, []byte("%!PS-Adobe-")) && bytes.Contains(line, []byte(" PDF-"))
}

// isBzip2 checks the level, and the mark of the first block or of the end.
func isBzip2(h []byte) bool {
	return len(h) >= 4 && h[3] >= '1' && h[3] <= '9' &&
		(len(h) < 10 || at(h, 4, "1AY&SY") || at(h, 4, "\x17\x72\x45\x38\x50\x90"))
}

// isLZMA checks that the dictionary has a size that encoders write, 2^n or 2^n
// + 2^(n-1), and that the size of the content is unknown or below 256 GiB.
func isLZMA(h []byte) bool {
	if len(h) < 13 {
		return false
	}
	dict, size := le32(h, 1), le64(h, 5)
	low := dict & -dict
	power := dict == low || dict == low+low<<1 || dict == 1<<32-1
	return power && dict >= 1<<12 && (size == 1<<64-1 || size < 1<<38)
}

// isARJ checks the size of the main header, and of its fixed part.
func isARJ(h []byte) bool {
	n := le16(h, 2)
	return len(h) >= 11 && n >= 30 && n <= 2600 && h[4] >= 30 && h[10] == 2
}

// isLHA checks for a method such as -lh5-.
func isLHA(h []byte) bool {
	return at(h, 6, "-") && (at(h, 2, "-lh") || at(h, 2, "-lz") || at(h, 2, "-pm"))
}

// isCPIO checks for octal or hexadecimal digits after the mark.
func isCPIO(h []byte) bool {
	return len(h) >= 26 && !slices.ContainsFunc(h[6:26], func(c byte) bool { return hexValue(c) == notHex })
}

func isVMDK(h []byte) bool { return h[0] == '#' || isBinary(h) }

func isSWF(h []byte) bool { return len(h) >= 8 && h[3] > 0 && h[3] < 64 && isBinary(h) }

func isMP3(h []byte) bool { return h[0] != 'I' || len(h) > 3 && h[3] < 8 }

// isBMP checks the reserved words and the size of the information header.
func isBMP(h []byte) bool {
	n := le32(h, 14)
	return len(h) >= 18 && le32(h, 6) == 0 && (n == 12 || n >= 16 && n <= 124)
}

// isICO checks the count, and the reserved byte of the first entry.
func isICO(h []byte) bool { return len(h) >= 22 && h[4] > 0 && h[5] == 0 && h[9] == 0 }

// isFont checks the number of tables of TrueType, whose mark is short.
func isFont(h []byte) bool {
	if h[0] != 0 {
		return isBinary(h)
	}
	return len(h) > 5 && h[5] > 0 && h[5] < 64
}

// isHEIF rules out films, which have the same mark (ISO 14496-12 section 4.3).
func isHEIF(h []byte) bool {
	return at(h, 4, "ftyp") && len(h) >= 12 &&
		slices.Contains([]string{"heic", "heix", "hevc", "heim", "heis", "mif1", "msf1", "avif", "avis"}, string(h[8:12]))
}

// isTar checks for the mark of POSIX and GNU, or, in the older format, for a
// right checksum.
func isTar(h []byte) bool {
	return at(h, 257, "ustar") || h[0] != 0 && tarChecked(h)
}

// isDisk checks for a partition table, or for a boot mark after code.
func isDisk(h []byte) bool {
	if at(h, 512, "EFI PART") || !at(h, 510, "\x55\xAA") {
		return at(h, 512, "EFI PART")
	}
	switch h[0] {
	case 0xEB, 0xE9, 0xFA, 0x33, 0x31, 0xFC, 0xEA:
		return true
	}
	// No code, but a partition table with a valid boot flag and a partition type.
	return h[0] == 0 && h[446]&0x7F == 0 && h[450] != 0
}

// isPE reports whether a program that begins with MZ is for Windows, not for DOS.
func isPE(h []byte) bool {
	if len(h) < 64 {
		return false
	}
	// The offset of the newer header (PE specification, section MS-DOS stub).
	off := int64(le32(h, 60))
	if off < 1<<16 && at(h, int(off), "PE\x00\x00") {
		return true
	}
	// The header is after the head. Only programs for Windows have it that far on.
	return bytes.IndexByte(h[:64], 0) >= 0 && off >= int64(len(h)) && off < 1<<28
}

// isDOS rules out short texts that begin with MZ.
func isDOS(h []byte) bool { return !isPE(h) && bytes.IndexByte(h[:min(len(h), 64)], 0) >= 0 }

// isMachO rules out Java classes, which share the mark of fat Mach-O files. After the
// mark, a class has its version, 45 or more, and a Mach-O file has a small count.
func isMachO(h []byte) bool {
	return !at(h, 0, "\xCA\xFE\xBA\xBE") || len(h) >= 8 && binary.BigEndian.Uint32(h[4:]) < 43
}

// kind returns the exact type of a zip or compound file if head shows it, else t.
func (t Type) kind(head []byte) Type {
	switch {
	case t == TypeZip && at(head, 0, sigLocal):
		return zipKind(head)
	case t == TypeOLE2:
		return ole2Kind(head)
	}
	return t
}

// zipKind returns the kind of a zip by its first members.
func zipKind(h []byte) Type {
	if len(h) < localSize {
		return TypeZip
	}
	h = h[:min(len(h), HeadSize)]
	name := h[localSize:]
	name = name[:min(le16(h, 26), len(name))]
	has := func(s string) bool { return bytes.Contains(h, []byte(s)) }
	begins := func(s string) bool { return bytes.HasPrefix(name, []byte(s)) }
	switch s := string(name); {
	case s == "mimetype":
		switch content := h[localSize+len(name):]; {
		case at(content, 0, "application/epub"):
			return TypeEPUB
		case at(content, 0, "application/vnd."):
			return TypeODF
		}
	case s == "AndroidManifest.xml", s == "classes.dex":
		return TypeAPK
	case begins("META-INF/"):
		// A Java archive has a manifest there. E-books and OpenDocuments that
		// were packed again are recognised by the list of their parts.
		switch {
		case has("AndroidManifest.xml"), has("META-INF/com/android"):
			return TypeAPK
		case bytes.Contains(bytes.ToUpper(h), []byte("META-INF/MANIFEST.MF")):
			return TypeJar
		case has("META-INF/container.xml"), has("application/epub"):
			return TypeEPUB
		case has("META-INF/manifest.xml"):
			return TypeODF
		}
	case s == "[Content_Types].xml", s == "_rels/.rels", begins("docProps/"), begins("word/"), begins("xl/"), begins("ppt/"):
		switch {
		case has("word/"):
			return TypeDocx
		case has("xl/"):
			return TypeXlsx
		case has("ppt/"):
			return TypePptx
		}
		return TypeOOXML
	}
	return TypeZip
}

// ole2Kind returns the kind of a compound file. The first sector of the
// directory ([MS-CFB] section 2.6) shows it, if head includes that: by the
// class of the root, or by the first names.
func ole2Kind(h []byte) Type {
	shift, sector := le16(h, 30), le32(h, 48)
	if len(h) < cfbHeader || shift != 9 && shift != 12 || sector > HeadSize>>9 {
		return TypeOLE2
	}
	dir := (int(sector) + 1) << shift
	if dir+cfbEntry > len(h) {
		return TypeOLE2
	}
	h = h[dir:min(len(h), dir+1<<shift)]
	if installers[[16]byte(h[80:96])] {
		return TypeMSI
	}
	for ; len(h) >= cfbEntry; h = h[cfbEntry:] {
		name := string(utf16le(h[:min(64, max(0, le16(h, 64)-2))]))
		if strings.HasPrefix(name, "__substg1.0_") {
			return TypeMsg
		}
		for _, k := range officeKinds {
			if t := Type(k.kind); name == k.stream && byType[t] != nil {
				return t
			}
		}
	}
	return TypeOLE2
}

package unpack

import (
	"bytes"
	"slices"
	"strings"
)

// Flags of a shell link ([MS-SHLLINK] section 2.1.1).
const (
	lnkIDList   = 1 << 0
	lnkInfo     = 1 << 1
	lnkName     = 1 << 2
	lnkRelative = 1 << 3
	lnkWorkDir  = 1 << 4
	lnkArgs     = 1 << 5
	lnkIcon     = 1 << 6
	lnkUnicode  = 1 << 7
)

const (
	lnkHeader = 0x4C // size
	// lnkStrings is the size up to which a shortcut's command line is emitted:
	// 64 KiB. Windows allows 32,767 characters.
	lnkStrings = 64 << 10
)

// readLNK emits what a Windows shortcut starts, target and arguments, as text,
// and the addresses in it.
func readLNK(out *emitter, data []byte) {
	if len(data) < lnkHeader {
		out.broken("header")
		return
	}
	flags := le32(data, 0x14)
	out.note(RuleShortcut, Low, "lnk")
	var text [][]byte
	b := data[lnkHeader:]
	if flags&lnkIDList != 0 {
		n := min(2+le16(b, 0), len(b))
		text = append(text, idList(b[min(2, len(b)):n])...)
		b = b[n:]
	}
	if flags&lnkInfo != 0 {
		n := int(min(uint64(le32(b, 0)), uint64(len(b))))
		text = append(text, linkInfo(b[:n])...)
		b = b[n:]
	}
	for _, flag := range []uint32{lnkName, lnkRelative, lnkWorkDir, lnkArgs, lnkIcon} {
		if flags&flag == 0 {
			continue
		}
		if len(b) < 2 {
			out.broken("strings")
			break
		}
		n, wide := le16(b, 0), flags&lnkUnicode != 0
		if wide {
			n *= 2
		}
		s := b[2:min(2+n, len(b))]
		b = b[2+len(s):]
		if wide {
			s = utf16le(s)
		}
		text = append(text, s)
	}
	for len(b) >= 8 { // extra data: blocks of a size, a mark, and bytes
		n := le32(b, 0)
		if n < 4 {
			b = b[4:]
			break
		}
		if n < 8 || uint64(n) > uint64(len(b)) {
			break
		}
		switch block := b[:n]; le32(b, 4) {
		case 0xA0000001, 0xA0000006, 0xA0000007:
			// The target of an environment, Darwin or icon block (section 2.5): 260
			// bytes, then 520 in UTF-16.
			if len(block) >= 0x314 {
				text = append(text, untilZero(block[8:8+260]), utf16le(block[268:268+520]))
			}
		}
		b = b[n:]
	}
	emitShortcut(out, text)
	if len(bytes.Trim(b, "\x00")) > 4 { // data that the shortcut's command extracts
		out.note(RuleOverlay, Middle, "lnk")
		out.add(Member{Size: int64(len(b))}, b)
	}
}

// idList returns the strings in a list of shell items. Their format is the
// shell's own, but names are in it as plain text.
func idList(b []byte) (text [][]byte) {
	for len(b) >= 2 {
		n := le16(b, 0)
		if n < 2 || n > len(b) {
			break
		}
		text = append(text, printable(b[2:n], 3)...)
		b = b[n:]
	}
	return text
}

// printable returns the runs of printable ASCII characters that have at least
// this length, in one byte or two for each character.
func printable(b []byte, least int) (text [][]byte) {
	for i := 0; i < len(b); {
		from := i
		for i < len(b) && b[i] >= ' ' && b[i] < 0x7F {
			i++
		}
		if i-from >= least {
			text = append(text, b[from:i])
			continue
		}
		i = from
		for i+1 < len(b) && b[i] >= ' ' && b[i] < 0x7F && b[i+1] == 0 {
			i += 2
		}
		if (i-from)/2 >= least {
			text = append(text, utf16le(b[from:i]))
			continue
		}
		i = max(i, from+1)
	}
	return text
}

// linkInfo returns the paths in a LinkInfo structure (section 2.3).
func linkInfo(b []byte) (text [][]byte) {
	add := func(at uint32, decode func([]byte) []byte) {
		if at > 0 && uint64(at) < uint64(len(b)) {
			text = append(text, decode(b[at:]))
		}
	}
	add(le32(b, 16), untilZero) // LocalBasePath
	add(le32(b, 24), untilZero) // CommonPathSuffix
	if net := le32(b, 20); net > 0 && uint64(net)+20 <= uint64(len(b)) {
		add(net+le32(b, int(net)+8), untilZero) // NetName
	}
	if le32(b, 4) >= 0x24 { // the first two paths in Unicode
		add(le32(b, 28), utf16le)
		add(le32(b, 32), utf16le)
	}
	return text
}

// emitShortcut emits what a shortcut starts, one string on each line, and the
// addresses in it.
func emitShortcut(out *emitter, text [][]byte) {
	var lines []byte
	seen := make(map[string]bool)
	for _, s := range text {
		if len(s) == 0 || seen[string(s)] || len(lines)+len(s) > lnkStrings {
			continue
		}
		seen[string(s)] = true
		lines = append(append(lines, s...), '\n')
		if bytes.HasPrefix(s, []byte(`\\`)) {
			out.address(s)
		}
		out.addressesIn(s, 1)
	}
	if len(lines) > 0 {
		out.add(Member{Names: []string{"command.txt"}, Size: int64(len(lines)), Text: true}, lines)
	}
}

// shortcutKeys has the keys of .url and .desktop files whose value is opened or
// loaded.
var shortcutKeys = []string{"url", "baseurl", "iconfile", "icon", "workingdirectory", "path", "iconresource"}

// readURL emits the addresses that an internet shortcut or a desktop entry opens.
func readURL(out *emitter, data []byte) {
	if bytes.HasPrefix(data, []byte("\xFF\xFE")) {
		data = utf16le(data[2:])
	}
	out.note(RuleShortcut, Low, "url")
	for line := range bytes.SplitSeq(data[:min(len(data), lnkStrings)], []byte("\n")) {
		key, value, _ := bytes.Cut(bytes.Trim(line, " \t\r"), []byte("="))
		name, _, _ := strings.Cut(strings.ToLower(string(bytes.TrimSpace(key))), "[")
		value = bytes.TrimSpace(value)
		switch {
		case len(value) == 0:
		case name == "exec", name == "tryexec":
			out.note(RuleShortcut, Middle, "command")
			out.addressesIn(value, 1)
		case slices.Contains(shortcutKeys, name) && (bytes.Contains(value, []byte(":")) || bytes.HasPrefix(value, []byte(`\\`))):
			out.address(value)
		}
	}
}

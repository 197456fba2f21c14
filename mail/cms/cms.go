// Package cms tells a file inside its signature (RFC 5652), such as tender.pdf.p7m, from signed mail.
package cms

import (
	"bytes"
	"path"
	"slices"
	"strings"
)

// Encoding is that of the two parts into which stream/mime divides a signed file: the file, with its
// name, and all other octets, without a name.
const Encoding = "cms"

// SignedData is the identifier of signed content.
const SignedData = "\x2A\x86\x48\x86\xF7\x0D\x01\x07\x02"

// ContentNames returns the names of the file in an envelope with these names, or nil if they are not those of a signed file.
func ContentNames(names []string) (inner []string) {
	for _, name := range names {
		if stem, ok := cutExtension(name); ok && stem != "" && !strings.EqualFold(stem, "smime") { // RFC 8551 section 3.2.1
			inner = append(inner, stem)
		}
	}
	return inner
}

// IsEnvelope reports whether a file that begins with head is a signed file, and has no name by which another program opens it.
func IsEnvelope(names []string, head []byte) bool {
	const sequence, headers = 0x30, 8 // the octets of two tags and their lengths
	return len(head) > 0 && head[0] == sequence && bytes.Contains(head[:min(len(head), headers+len(SignedData))], []byte(SignedData)) &&
		ContentNames(names) != nil && !slices.ContainsFunc(names, func(name string) bool { _, ok := cutExtension(name); return !ok })
}

func cutExtension(name string) (stem string, ok bool) {
	ext := path.Ext(name)
	return name[:len(name)-len(ext)], strings.EqualFold(ext, ".p7m") || strings.EqualFold(ext, ".p7s")
}

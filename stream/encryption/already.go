package encryption

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"io"
	"mime"
	"mime/quotedprintable"
	"regexp"
	"slices"
	"strings"
)

// A message passes unchanged only if all of its body is ciphertext. A declared type proves nothing,
// and servers add footers. In doubt it is encrypted once more, which loses nothing.

const (
	armourBegin = "-----BEGIN PGP MESSAGE-----"
	armourEnd   = "-----END PGP MESSAGE-----"
	pgpControl  = "application/pgp-encrypted"
)

// mayBeEncrypted reports whether it is worth a copy of the body to ask isEncrypted.
func mayBeEncrypted(e entity) bool {
	head, _ := e.body.cut(4 << 10)
	media, _ := readType(e.inner)
	return isSMIME(media) || bytes.Contains(head, []byte(armourBegin)) || bytes.Contains(head, []byte(pgpControl))
}

func isSMIME(media string) bool {
	return media == "application/pkcs7-mime" || media == "application/x-pkcs7-mime"
}

// readType returns the media type and boundary in a header, or "" if programs may read them differently.
func readType(header []byte) (media, boundary string) {
	values := findValues(header, "content-type")
	if len(values) == 0 {
		return "text/plain", ""
	}
	media, parameters, err := mime.ParseMediaType(values[0])
	if err != nil || len(values) > 1 {
		return "", ""
	}
	return media, parameters["boundary"]
}

// isEncrypted reports whether a body is PGP/MIME, one OpenPGP armour, or S/MIME enveloped data.
func isEncrypted(header, body []byte) bool {
	switch media, boundary := readType(header); {
	case media == "multipart/encrypted" || media == "multipart/mixed":
		return isPGPMIME(body, boundary)
	case media == "text/plain":
		return isArmour(decodeBody(header, body))
	default:
		return isSMIME(media) && isEnveloped(decodeBody(header, body))
	}
}

// decodeBody returns a body without its transfer encoding, or nil if that is damaged.
func decodeBody(header, body []byte) []byte {
	var err error
	switch strings.ToLower(strings.Join(findValues(header, "content-transfer-encoding"), ",")) {
	case "base64":
		body, err = base64.StdEncoding.AppendDecode([]byte{}, body)
	case "quoted-printable":
		body, err = io.ReadAll(quotedprintable.NewReader(bytes.NewReader(body)))
	}
	if err != nil {
		return nil
	}
	return body
}

// usualPreamble matches what mail programs write before the first part.
var usualPreamble = regexp.MustCompile(`(?i)^\s*(This is an? (OpenPGP/MIME encrypted message( \(RFC [0-9]+( and [0-9]+)?\))?|` +
	`multi-?part message in MIME format|MIME-encapsulated message)\.?\s*)?$`)

// isPGPMIME reports whether a multipart has the two parts of RFC 3156 section 4, and nothing else.
// QUIRK: Exchange makes it multipart/mixed, and puts an empty part first.
func isPGPMIME(body []byte, boundary string) bool {
	const most = 5 // the preamble, three parts and the end
	parts := bytes.SplitN(body, []byte("--"+boundary), most)
	if boundary == "" || len(parts) < most-1 || !usualPreamble.Match(parts[0]) || string(bytes.TrimSpace(parts[len(parts)-1])) != "--" {
		return false
	}
	var contents [][]byte
	for _, part := range parts[1 : len(parts)-1] {
		header, content, found := bytes.Cut(part, []byte("\r\n\r\n"))
		if !found || !partHeader.Match(header) {
			return false
		}
		content = decodeBody(slices.Concat(bytes.TrimPrefix(header, crlf), crlf), content)
		if content == nil {
			return false
		}
		contents = append(contents, bytes.TrimSpace(content))
	}
	if len(contents[0]) == 0 {
		contents = contents[1:]
	}
	return len(contents) == 2 && string(contents[0]) == "Version: 1" && isArmour(contents[1])
}

// partHeader matches the fields of such a part, each after the line end before it.
var partHeader = regexp.MustCompile(`(?i)^(\r\n(Content-[a-z0-9-]+:|MIME-Version:|[ \t])[^\r\n]*)*$`)

// armourHead matches the fields that programs put into an armour, and the empty line after them.
var armourHead = regexp.MustCompile(`^\r?\n((Version|Comment|Charset): [^\r\n]{0,100}\r?\n){0,4}\r?\n`)

// isArmour reports whether text is exactly one encrypted message in armour (RFC 9580 section 6.2).
func isArmour(text []byte) bool {
	text, begins := bytes.CutPrefix(bytes.TrimSpace(text), []byte(armourBegin))
	text, ends := bytes.CutSuffix(text, []byte(armourEnd))
	head := armourHead.Find(text)
	if !begins || !ends || head == nil {
		return false
	}
	text = bytes.TrimSpace(text[len(head):])
	if at := len(text) - len("\n=CRC4"); at > 0 && string(text[at:at+2]) == "\n=" {
		text = text[:at]
	}
	packets, err := base64.StdEncoding.AppendDecode(nil, text)
	return err == nil && isCiphertext(packets)
}

// Packets (RFC 9580 section 5).
var (
	sessionKeyTags = []byte{1, 3}
	ciphertextTags = []byte{9, 18, 20}
)

// isCiphertext reports whether OpenPGP packets are session keys and then encrypted data. A message that
// is only signed or compressed has the same armour, and anybody can read it.
func isCiphertext(packets []byte) bool {
	for keys := 0; ; keys++ {
		tag, rest, ok := skipPacket(packets)
		if !ok || !slices.Contains(sessionKeyTags, tag) {
			return ok && keys > 0 && slices.Contains(ciphertextTags, tag) && len(rest) == 0
		}
		packets = rest
	}
}

// skipPacket returns the type of the first packet, and what follows it (RFC 9580 section 4.2).
func skipPacket(p []byte) (tag byte, rest []byte, ok bool) {
	if len(p) == 0 || p[0]&0x80 == 0 {
		return 0, nil, false
	}
	first, p := p[0], p[1:]
	for partial := true; partial; {
		var length [5]byte // as far as p has it
		copy(length[:], p)
		var n uint64 // of the length and the data
		partial = false
		switch octets := 1 << (first & 3); {
		case first&0x40 == 0 && octets == 8: // the old format, without a length
			n = uint64(len(p))
		case first&0x40 == 0:
			n = uint64(octets) + uint64(binary.BigEndian.Uint32(length[:])>>(32-8*octets))
		case length[0] < 192:
			n = 1 + uint64(length[0])
		case length[0] < 224:
			n = 2 + uint64(length[0]-192)<<8 + uint64(length[1]) + 192
		case length[0] < 255:
			n, partial = 1+1<<(length[0]&31), true
		default:
			n = 5 + uint64(binary.BigEndian.Uint32(length[1:]))
		}
		if n > uint64(len(p)) {
			return 0, nil, false
		}
		p = p[n:]
	}
	if first&0x40 == 0 {
		return first >> 2 & 15, p, true
	}
	return first & 63, p, true
}

// envelopedTypes are the encoded identifiers of enveloped data (RFC 5652 section 6.1) and of its
// authenticated kind (RFC 5083). Signed data has the same media type, and anybody can read it.
var envelopedTypes = []string{"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x03", "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x17"}

// isEnveloped reports whether ber is one ContentInfo with encrypted content.
func isEnveloped(ber []byte) bool {
	if len(ber) < 8 || ber[0] != 0x30 || ber[1] < 0x80 || ber[1] > 0x84 {
		return false
	}
	octets, size := int(ber[1]&7), 0
	for _, c := range ber[2 : 2+octets] {
		size = size<<8 | int(c)
	}
	content := ber[2+octets:]
	whole := size == len(content) || octets == 0 && bytes.HasSuffix(content, []byte{0, 0}) // or of indefinite length
	return whole && slices.ContainsFunc(envelopedTypes, func(t string) bool { return bytes.HasPrefix(content, []byte(t)) })
}

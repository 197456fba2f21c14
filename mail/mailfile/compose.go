package mailfile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"slices"
	"strings"

	"sluice/mail/unpack/lzfu"
)

// maxEmbedded is how deep messages may be attached to each other in a .msg.
const maxEmbedded = 16

var errEmbedded = fmt.Errorf("an Outlook .msg with messages inside each other beyond the limit, %d", maxEmbedded)

// A composer makes MIME of Outlook's properties. The original structure and transfer encodings are lost, so
// the signatures of DKIM do not verify.
type composer struct {
	limit    int
	tooLarge error
	expanded int // octets of RTF so far
}

// compose returns a message with its header.
func (c *composer) compose(m *object, depth int) ([]byte, error) {
	if depth > maxEmbedded {
		return nil, errEmbedded
	}
	m.page = findCodePage(cmp.Or(m.integer(propMessagePage), m.integer(propInternetPage)))
	parts, err := c.composeTexts(m)
	if err != nil {
		return nil, err
	}
	parts = [][]byte{joinParts("alternative", parts)}
	for _, a := range m.list(attachmentPrefix) {
		part, err := c.composeAttachment(a, depth)
		if err != nil {
			return nil, err
		}
		if part != nil {
			parts = append(parts, part)
		}
	}
	header := keepHeader(m.text(propHeader))
	if header == "" {
		header = composeHeader(m)
	}
	message := slices.Concat([]byte(header+"MIME-Version: 1.0\r\n"), joinParts("mixed", parts))
	if len(message) > c.limit {
		return nil, c.tooLarge
	}
	return message, nil
}

// keepHeader returns the fields with which a message arrived, but for those that describe the lost structure.
func keepHeader(header string) string {
	var out strings.Builder
	keep := false
	for line := range strings.Lines(header) {
		line = strings.TrimRight(line, "\r\n")
		if line == "" && out.Len() > 0 {
			break // the headers of the parts may follow
		}
		if !strings.HasPrefix(line, " ") && !strings.HasPrefix(line, "\t") {
			name := strings.ToLower(string(fieldName([]byte(line))))
			keep = !slices.Contains([]string{"", "mime-version", "content-type", "content-transfer-encoding", "content-disposition", "content-length"}, name)
		}
		if keep {
			out.WriteString(line + "\r\n")
		}
	}
	return out.String()
}

// composeHeader makes the header of a message that has none, as it never left Outlook or Exchange.
func composeHeader(m *object) string {
	var out strings.Builder
	add := func(name, value string) {
		if value != "" {
			out.WriteString(name + ": " + value + "\r\n")
		}
	}
	encode := func(id int) string {
		return strings.ReplaceAll(mime.QEncoding.Encode("utf-8", flatten(m.text(id))), "?= =?", "?=\r\n =?")
	}
	add("From", formatMailbox(m, m.text(propAuthorName, propSenderName), propAuthorSMTP, propAuthor, propSenderSMTP, propSender))
	var recipients [3][]string // by type: 1 To, 2 Cc
	for _, to := range m.list(recipientPrefix) {
		box := formatMailbox(to, to.text(propName), propSMTP, propEmail)
		if kind := max(1, to.integer(propRecipientType)&0xF); kind < len(recipients) && box != "" {
			recipients[kind] = append(recipients[kind], box)
		}
	}
	add("To", strings.Join(recipients[1], ",\r\n "))
	add("Cc", strings.Join(recipients[2], ",\r\n "))
	add("Subject", encode(propSubject))
	add("Date", m.date())
	add("Message-ID", encode(propMessageID))
	add("In-Reply-To", encode(propInReplyTo))
	add("References", strings.ReplaceAll(encode(propReferences), "> <", ">\r\n <"))
	return out.String()
}

// flatten keeps a property from adding lines to a header.
func flatten(s string) string {
	return strings.Join(strings.FieldsFunc(s, func(c rune) bool { return c < ' ' }), " ")
}

// formatMailbox returns a name with the first of the properties that is an Internet address, unlike those of Exchange.
func formatMailbox(o *object, name string, ids ...int) string {
	name = flatten(name)
	for _, id := range ids {
		if address := flatten(o.text(id)); strings.Contains(address, "@") && !strings.HasPrefix(address, "/") {
			if name == address {
				name = ""
			}
			return (&mail.Address{Name: name, Address: address}).String()
		}
	}
	return mime.QEncoding.Encode("utf-8", name)
}

// composeTexts returns the text, the HTML, or both.
func (c *composer) composeTexts(m *object) (parts [][]byte, err error) {
	text, html := m.text(propText), m.text(propHTML)
	if html == "" {
		html = decode(m.streams[streamName(propHTML, typeBinary)], findCodePage(m.integer(propInternetPage)))
	}
	if packed := m.streams[streamName(propRTF, typeBinary)]; html == "" && len(packed) > 0 {
		var rtf []byte
		whole, _ := lzfu.Expand(packed, func(b []byte) {
			c.expanded += len(b)
			if c.expanded <= c.limit {
				rtf = append(rtf, b...)
			}
		})
		if c.expanded > c.limit {
			return nil, c.tooLarge
		}
		if !whole && text == "" {
			return nil, errors.New("an Outlook .msg whose text is damaged")
		}
		if content, isHTML := readRTF(rtf); isHTML {
			html = content
		} else {
			text = cmp.Or(text, content)
		}
	}
	if text != "" || html == "" {
		parts = append(parts, composeText("plain", text))
	}
	if html != "" {
		parts = append(parts, composeText("html", html))
	}
	return parts, nil
}

func composeText(subtype, text string) []byte {
	out := bytes.NewBufferString("Content-Type: text/" + subtype + "; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n")
	w := quotedprintable.NewWriter(out)
	_, _ = w.Write([]byte(text)) // a buffer does not fail
	_ = w.Close()
	if !bytes.HasSuffix(out.Bytes(), crlf) {
		out.Write(crlf)
	}
	return out.Bytes()
}

// composeAttachment returns the part for an attachment, or nil if it is only a link to a file.
func (c *composer) composeAttachment(a *object, depth int) ([]byte, error) {
	data, has := a.streams[streamName(propData, typeBinary)]
	if inner := a.children[streamName(propData, typeObject)]; inner != nil && inner.streams[fixedStream] != nil {
		inner.lead = 24
		message, err := c.compose(inner, depth+1)
		return slices.Concat([]byte("Content-Type: message/rfc822\r\n\r\n"), message), err
	} else if inner != nil { // an OLE object
		for _, name := range []string{"CONTENTS", "Package", "Ole10Native"} {
			if !has {
				data, has = inner.streams[name]
			}
		}
	}
	if !has {
		return nil, nil
	}
	mediaType, _, _ := mime.ParseMediaType(a.text(propMediaType))
	if mediaType == "multipart/signed" && fieldName(data) != nil {
		return data, nil // Outlook keeps signed content as it came, with its header
	}
	if !strings.Contains(mediaType, "/") || strings.HasPrefix(mediaType, "multipart/") || strings.HasPrefix(mediaType, "message/") {
		mediaType = "application/octet-stream"
	}
	out := bytes.NewBufferString("Content-Type: " + mediaType + "\r\nContent-Transfer-Encoding: base64\r\n")
	params := map[string]string{}
	if name := a.text(propLongName, propShortName, propName); name != "" {
		params["filename"] = name
	}
	out.WriteString("Content-Disposition: " + mime.FormatMediaType("attachment", params) + "\r\n")
	if id := strings.Trim(flatten(a.text(propContentID)), "<>"); id != "" {
		out.WriteString("Content-ID: <" + id + ">\r\n")
	}
	out.Write(crlf)
	for line := range slices.Chunk(data, 57) {
		out.Write(append(base64.StdEncoding.AppendEncode(out.AvailableBuffer(), line), crlf...))
	}
	return out.Bytes(), nil
}

// joinParts returns a multipart, or the only part. The boundary is a hash of the parts, so none of them has it.
func joinParts(subtype string, parts [][]byte) []byte {
	if len(parts) == 1 {
		return parts[0]
	}
	sum := sha256.New()
	for _, p := range parts {
		sum.Write(p)
	}
	boundary := fmt.Sprintf("=_%x", sum.Sum(nil)[:16])
	out := fmt.Appendf(nil, "Content-Type: multipart/%s; boundary=%q\r\n\r\n", subtype, boundary)
	for _, p := range parts {
		out = fmt.Appendf(out, "--%s\r\n%s\r\n", boundary, p)
	}
	return fmt.Appendf(out, "--%s--\r\n", boundary)
}

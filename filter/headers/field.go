package headers

import "strings"

// A field is a header field that rules use.
type field uint8

const (
	other field = iota
	bcc
	cc
	contentDescription
	contentEncoding
	contentType
	date
	from
	inReplyTo
	listID
	messageID
	mimeVersion
	originatingScript
	received
	references
	replyTo
	sender
	subject
	to
	unsubscribe
	xMailer
	xMimeOLE
	fields // their number
)

// fieldTable has the name of each field. Once marks fields of which a message has at most one (RFC
// 5322 section 3.6, RFC 2045 section 4), except From: package stream/mime reports several authors.
// Kept marks fields whose values rules need.
var fieldTable = [fields]struct {
	name       string
	once, kept bool
}{
	bcc:                {name: "Bcc", once: true},
	cc:                 {name: "Cc", once: true, kept: true},
	contentDescription: {name: "Content-Description", kept: true},
	contentEncoding:    {name: "Content-Transfer-Encoding"},
	contentType:        {name: "Content-Type", kept: true},
	date:               {name: "Date", once: true, kept: true},
	from:               {name: "From", kept: true},
	inReplyTo:          {name: "In-Reply-To", once: true},
	listID:             {name: "List-Id"},
	messageID:          {name: "Message-ID", once: true, kept: true},
	mimeVersion:        {name: "MIME-Version", once: true},
	originatingScript:  {name: "X-PHP-Originating-Script", kept: true},
	received:           {name: "Received"},
	references:         {name: "References", once: true},
	replyTo:            {name: "Reply-To", once: true, kept: true},
	sender:             {name: "Sender", once: true},
	subject:            {name: "Subject", once: true, kept: true},
	to:                 {name: "To", once: true, kept: true},
	unsubscribe:        {name: "List-Unsubscribe"},
	xMailer:            {name: "X-Mailer", kept: true},
	xMimeOLE:           {name: "X-MimeOLE"},
}

// fieldsByLength has the fields by the length of their names, modulo its size.
var fieldsByLength = func() (t [32][]field) {
	for f := other + 1; f < fields; f++ {
		at := len(fieldTable[f].name) % len(t)
		t[at] = append(t[at], f)
	}
	return t
}()

// fieldOf returns the field with this name, or other.
func fieldOf(name []byte) field {
	for _, f := range fieldsByLength[len(name)%len(fieldsByLength)] {
		if n := fieldTable[f].name; len(n) == len(name) && n[0] == name[0]&^0x20 && strings.EqualFold(n, string(name)) {
			return f
		}
	}
	if strings.EqualFold("List-Post", string(name)) { // another sign of a list (RFC 2369)
		return listID
	}
	return other
}

package mailfile

import (
	"bytes"
	"cmp"
	"io"
	"mime"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
)

// Roles that a message has by its own marks.
var (
	deletedRole     = role{LeftOut, "flagged as deleted"}
	draftRole       = role{LeftOut, "flagged as a draft"}
	partialRole     = role{LeftOut, "not downloaded, or from a feed"}
	internalRole    = role{LeftOut, "the mail server’s own data"}
	flaggedRole     = role{Spam, "flagged as junk"}
	disputedRole    = role{LeftOut, "flagged as not junk"}
	labelledRoles   = map[Kind]role{Good: {Good, "by Gmail’s labels"}, Spam: {Spam, "by Gmail’s labels"}, Sent: {Sent, "by Gmail’s labels"}}
	labelledOutRole = role{LeftOut, "trash, drafts or chats, by Gmail’s labels"}
)

// marks are what a mail program or server has noted about one message.
type marks struct {
	out           role // why it is left out; zero: it is not
	junk, notJunk bool
	labelled      role // by Gmail; zero: it has no labels
	from, subject []byte
}

// maildirFlags matches the end of a name in a Maildir. Systems that forbid the colon have one of the other signs.
var maildirFlags = regexp.MustCompile(`[:;!_]2,([A-Za-z]*)$`)

// readFlags returns the marks in the name of a file in a Maildir. Small letters stand for the folder's keywords.
func readFlags(name string, keywords *[26]string) (m marks) {
	found := maildirFlags.FindStringSubmatch(name)
	if found == nil {
		return m
	}
	for _, c := range found[1] {
		switch {
		case c == 'T':
			m.out = deletedRole
		case c == 'D':
			m.out = draftRole
		case c >= 'a' && keywords != nil:
			m.addKeywords(keywords[c-'a'])
		}
	}
	return m
}

// parseKeywords reads the file dovecot-keywords, which has lines such as "0 Junk".
func parseKeywords(text string) *[26]string {
	var keywords [26]string
	for line := range strings.Lines(text) {
		number, word, _ := strings.Cut(line, " ")
		if n, err := strconv.Atoi(number); err == nil && n >= 0 && n < len(keywords) {
			keywords[n] = word
		}
	}
	return &keywords
}

func (m *marks) addKeywords(list string) {
	for word := range strings.FieldsSeq(strings.ToLower(list)) {
		switch strings.Trim(word, "$,") {
		case "junk":
			m.junk = true
		case "nonjunk", "notjunk":
			m.notJunk = true
		}
	}
}

// leadingFields are those that Thunderbird and Google Takeout put before a message's own.
var leadingFields = []string{"x-mozilla-status", "x-mozilla-status2", "x-mozilla-keys", "x-account-key", "x-uidl", "x-gm-thrid", "x-gmail-labels"}

// readHeader adds the marks in the header of a message. A sender can write such fields too. So those of Thunderbird and
// Google count only above all others, where no sender's field can be, and those of servers only in an mbox, from which
// servers remove a sender's.
func (m *marks) readHeader(message []byte, mbox bool) {
	leading := true
	for len(message) > 0 && message[0] != '\r' && message[0] != '\n' {
		end := endOfField(message)
		name := strings.ToLower(string(fieldName(message[:end])))
		_, value, _ := bytes.Cut(message[:end], []byte(":"))
		value, message = bytes.TrimSpace(value), message[end:]
		switch leading = leading && slices.Contains(leadingFields, name); {
		case leading:
			m.addLeading(name, string(value), mbox)
		case name == "from":
			m.from = value
		case name == "subject":
			m.subject = value
		case !mbox:
		case name == "x-status" && bytes.ContainsRune(value, 'D'):
			m.out = deletedRole
		case name == "x-status" && bytes.ContainsRune(value, 'T'):
			m.out = draftRole
		case name == "x-keywords":
			m.addKeywords(string(value))
		case name == "x-imap":
			m.out = internalRole
		}
	}
}

// endOfField returns the length of the first field of a header, with its further lines.
func endOfField(header []byte) (n int) {
	for line := range bytes.Lines(header) {
		if n > 0 && line[0] != ' ' && line[0] != '\t' {
			break
		}
		n += len(line)
	}
	return n
}

// Bits of X-Mozilla-Status and X-Mozilla-Status2.
const (
	mozillaDeleted = 0x8 | 0x200000    // not yet compacted; deleted on the server
	mozillaPartial = 0x40 | 0x400      // from a feed; only its beginning was fetched
	mozillaDraft   = 0x800 | 0x1000000 // queued; a template
)

func (m *marks) addLeading(name, value string, mbox bool) {
	switch name {
	case "x-mozilla-keys":
		m.addKeywords(value)
	case "x-mozilla-status", "x-mozilla-status2":
		switch bits, err := strconv.ParseUint(value, 16, 32); {
		case err != nil:
		case bits&mozillaDeleted != 0:
			m.out = deletedRole
		case bits&mozillaPartial != 0:
			m.out = partialRole
		case bits&mozillaDraft != 0:
			m.out = draftRole
		}
	case "x-gmail-labels":
		if mbox && m.labelled == (role{}) { // elsewhere it was imported, and may have been moved since
			m.labelled = readLabels(value)
		}
	}
}

// readLabels returns the role of a message with these labels, which are in the language of the account.
func readLabels(list string) role {
	kind := Good
	for label := range strings.SplitSeq(decodeWords(list), ",") {
		if strings.HasPrefix(strings.TrimSpace(label), "[") { // "[Imap]/Trash"
			_, label, _ = strings.Cut(label, "/")
		}
		switch r := rolesByName()[foldName(label)]; {
		case r.kind == LeftOut:
			return labelledOutRole
		case r.kind == Spam, r.kind == Sent && kind == Good:
			kind = r.kind
		}
	}
	return labelledRoles[kind]
}

// apply returns the role of a message with these marks in a folder of the role r.
func (m *marks) apply(r role) role {
	switch {
	case m.out != role{}:
		return m.out
	case m.labelled != role{} && (r.kind == Good || r == unclearRole):
		return m.labelled
	case m.junk && !m.notJunk && r.kind == Good:
		return flaggedRole
	case m.notJunk && !m.junk && r.kind == Spam:
		return disputedRole
	}
	return r
}

// describe returns by what a person can find the message in a mail program.
func (m *marks) describe() string {
	const most = 60 // characters of each
	short := func(value []byte) string {
		text := []rune(strings.Join(strings.Fields(decodeWords(string(value[:min(len(value), 1<<10)]))), " "))
		return string(text[:min(len(text), most)])
	}
	from := m.from[bytes.LastIndexByte(m.from, '<')+1:]
	return short(bytes.TrimSuffix(from, []byte(">"))) + ": " + cmp.Or(short(m.subject), "no subject")
}

var wordDecoder = mime.WordDecoder{CharsetReader: func(charset string, in io.Reader) (io.Reader, error) {
	e, err := htmlindex.Get(charset)
	if err != nil {
		return nil, err
	}
	return e.NewDecoder().Reader(in), nil
}}

// decodeWords decodes the encoded words of a field (RFC 2047), if it can.
func decodeWords(value string) string {
	if text, err := wordDecoder.DecodeHeader(value); err == nil {
		return text
	}
	return value
}

package headers

import (
	"bytes"
	"slices"
	"strings"
)

const (
	decimal  = "0123456789"
	upperHex = decimal + "ABCDEF"
	// stampSize is the length of a time in a message-id, from the year to the second: 14 digits.
	stampSize = 14
)

// consistsOf reports whether text is not empty and has only characters of a set.
func consistsOf(text []byte, set string) bool {
	return len(text) > 0 && len(bytes.TrimLeft(text, set)) == 0
}

// leftOfID returns the message-id up to its "@".
func (m *message) leftOfID() []byte {
	left, _, _ := bytes.Cut(bytes.TrimPrefix(m.value[messageID], []byte("<")), []byte("@"))
	return left
}

// isStamped reports whether left is a time, a dot and 16 hexadecimal digits. Postfix has this form with at most 13.
func isStamped(left []byte) bool {
	stamp, digits, _ := bytes.Cut(left, []byte("."))
	return len(stamp) == stampSize && len(digits) == 16 && consistsOf(stamp, decimal) && consistsOf(digits, upperHex)
}

// isPegasus reports whether left is three numbers, as Pegasus Mail writes it.
// QUIRK: that program describes the body as one for spam does, and some servers remove its X-Mailer.
func isPegasus(left []byte) bool {
	return bytes.Count(left, []byte(".")) == 2 && consistsOf(left, upperHex+".")
}

// findBulkProgram returns the field that shows a program for unwanted mail. Such programs do not give their names.
func findBulkProgram(m *message) (field string, hit bool) {
	mailer, left := m.value[xMailer], m.leftOfID()
	switch {
	case isStamped(left):
		return "Message-ID", true
	case bytes.HasPrefix(mailer, []byte("mail.")) && bytes.EqualFold(mailer[len("mail."):], m.from.Domain) &&
		bytes.IndexByte(left, '-') == stampSize: // a host in place of a program; scripts of shops write that too, but other ids
		return "X-Mailer", true
	case len(mailer) == 0 && string(m.value[contentDescription]) == "Mail message body" && !isPegasus(left):
		return "Content-Description", true
	}
	return "", false
}

// How X-Mailer begins, in lower case.
var (
	deskMailers = []string{"atomic mail", "email sending system", "gammadyne", "gsymail", "maxbulk", "sendblaster", "smart_send", "supmailer", "turbo-mailer"}
	// Programs for spam still give these names.
	obsoleteMailers = []string{
		"foxmail 3", "foxmail 4", "foxmail 5", "foxmail 6", "microsoft outlook express", "microsoft outlook imo", "microsoft outlook cws",
		"microsoft outlook, build", "microsoft office outlook, build", "microsoft office outlook 11",
	}
)

// obsoleteSince is a year by which obsoleteMailers had gone out of use. Stored mail may be older.
const obsoleteSince = 2016

// hasOddProgram reports whether the message names one of deskMailers or obsoleteMailers, or has the
// message-id of Foxmail without that program's field.
func (m *message) hasOddProgram() bool {
	mailer := m.value[xMailer]
	switch left := m.leftOfID(); {
	case forgedOutlook(m): // headers.mailer_forged has counted that
		return false
	case len(mailer) == 0: // QUIRK: shops number their mail so too, but at a host with a full name, and mostly not in China
		return len(left) >= 20 && len(left) <= 24 && consistsOf(left, decimal) &&
			(bytes.Contains(m.value[date], []byte("+0800")) || bytes.IndexByte(m.value[messageID], '.') < 0)
	case m.count[xMimeOLE] > 0 && (bytes.Count(left, []byte("$")) == 2 || len(left) == 32 && consistsOf(left, upperHex)) && bytes.HasPrefix(mailer, []byte("Microsoft")):
		return false // somebody really has kept his old Outlook
	}
	begins := func(name string) bool {
		return len(mailer) >= len(name) && mailer[0]|0x20 == name[0] && strings.EqualFold(string(mailer[:len(name)]), name)
	}
	return slices.ContainsFunc(deskMailers, begins) ||
		m.date.time.Year() >= obsoleteSince && slices.ContainsFunc(obsoleteMailers, begins)
}

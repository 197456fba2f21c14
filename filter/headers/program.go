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

// findBulkProgram returns the field that shows a program for unwanted mail. Such programs do not give their names.
func findBulkProgram(m *message) (field string, hit bool) {
	mailer := m.value[xMailer]
	switch {
	case isStamped(m.leftOfID()):
		return "Message-ID", true
	case bytes.HasPrefix(mailer, []byte("mail.")) && bytes.EqualFold(mailer[len("mail."):], m.from.Domain): // a host in place of a program
		return "X-Mailer", true
	case len(mailer) == 0 && string(m.value[contentDescription]) == "Mail message body": // QUIRK: Pegasus Mail writes that too, and its name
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
// message-id of a program without that program's field.
func (m *message) hasOddProgram() bool {
	mailer := m.value[xMailer]
	switch left := m.leftOfID(); {
	case forgedOutlook(m): // headers.mailer_forged has counted that
		return false
	case len(left) == 32 && consistsOf(left, upperHex) && m.count[xMimeOLE] == 0: // Windows Mail
		return true
	case len(mailer) == 0: // Foxmail
		return len(left) >= 20 && len(left) <= 24 && consistsOf(left, decimal)
	}
	begins := func(name string) bool {
		return len(mailer) >= len(name) && mailer[0]|0x20 == name[0] && strings.EqualFold(string(mailer[:len(name)]), name)
	}
	return slices.ContainsFunc(deskMailers, begins) ||
		m.date.time.Year() >= obsoleteSince && slices.ContainsFunc(obsoleteMailers, begins)
}

package tracking

import (
	"cmp"
	"strconv"
	"strings"

	"sluice/mail/sessionid"
)

// An id is an Outcome.ID in a form that can be compared without making a string: the 64 bits of
// the session, and the number of the transaction in it.
type id struct {
	session uint64
	serial  uint32 // 0: any transaction of the session, unless text is set
	text    string // set if the id does not have our format
}

const (
	idDigits = sessionid.Digits
	// sessionLength is the number of digits of a session.
	sessionLength = 13
)

// idValues has the value of each digit, and -1 for all other characters.
var idValues = func() (values [256]int8) {
	for c := range values {
		values[c] = int8(strings.IndexByte(idDigits, byte(c)))
	}
	return values
}()

// parseID parses "4F4HGT0NQ0Y68.1" or a session's id. For other formats, it sets only text.
func parseID(text string) id {
	other := id{text: text}
	session, serial, numbered := strings.Cut(text, ".")
	if len(session) != sessionLength || session[0] > 'F' {
		return other
	}
	var i id
	for n := range session {
		digit := idValues[session[n]]
		if digit < 0 {
			return other
		}
		i.session = i.session<<5 | uint64(digit)
	}
	if numbered {
		n, err := strconv.ParseUint(serial, 10, 32)
		if err != nil || n == 0 || serial[0] == '0' || serial[0] == '+' {
			return other
		}
		i.serial = uint32(n)
	}
	return i
}

func (i id) String() string {
	if i.text != "" || i.session == 0 && i.serial == 0 {
		return i.text
	}
	b := make([]byte, sessionLength, sessionLength+4)
	for n, v := sessionLength-1, i.session; n >= 0; n, v = n-1, v>>5 {
		b[n] = idDigits[v&31]
	}
	if i.serial > 0 {
		b = strconv.AppendUint(append(b, '.'), uint64(i.serial), 10)
	}
	return string(b)
}

func (i id) compare(j id) int {
	return cmp.Or(cmp.Compare(i.session, j.session), cmp.Compare(i.serial, j.serial), strings.Compare(i.text, j.text))
}

func (i id) has(j id) bool {
	return i == j || i.text == "" && i.serial == 0 && j.text == "" && i.session == j.session
}

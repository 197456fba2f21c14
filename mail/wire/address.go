package wire

import "bytes"

// cutAddress cuts b at the first blank outside brackets and quotes. It returns the address before
// the blank, without brackets or a name around it, and the parameters after it. ok is false if
// there is more than one address, or if a bracket or quote is not closed.
//
// QUIRK: RFC 5321 section 4.1.2 allows only "<a@b.example>". Postfix accepts these forms as
// well, and so do we:
//
//	a@b.example                 RAID controllers, scanners, alarm systems
//	<Name <a@b.example>>        programs that pass on their From field
//	"Name"<a@b.example>
//	< a@b.example >
//	<a@b.example (comment)>     old Unix mailers
//	"a@b.example"               scripts that quote for a shell
//	a@b.example;                lists of one address
//	a@b.example>
func cutAddress(b []byte) (address, params []byte, ok bool) {
	var (
		start, end = 0, -1 // of the address; end is -1 until it is found
		open       int     // angle brackets that are open
		comments   int     // parentheses that are open
		quoted     bool
		closed     bool // there was a ">"
		i          int
	)
scan:
	for ; i < len(b); i++ {
		switch c := b[i]; {
		case end >= 0 && comments == 0 && !isBlank(c) && c != '<' && c != '>' && c != '(':
			return nil, nil, false // more after the address
		case c == '\\':
			i++
		case c == '"' && comments == 0:
			quoted = !quoted
		case quoted:
		case c == '(':
			comments++
			if end < 0 && len(trimBlank(b[start:i])) > 0 {
				end = i
			}
		case comments > 0:
			if c == ')' {
				comments--
				if end < 0 {
					start = i + 1
				}
			}
		case c == '<' && closed:
			return nil, nil, false // a second address
		case c == '<':
			open++
			start, end = i+1, -1 // the text before it is a name
		case c == '>':
			if open > 0 {
				open--
			}
			closed = true
			if end < 0 {
				end = i
			}
		case isBlank(c):
			if open == 0 {
				break scan
			}
		}
	}
	if quoted || comments > 0 || open > 0 || i > len(b) {
		return nil, nil, false
	}
	if end < 0 {
		end = i
	}
	address = bytes.TrimRight(skipBlank(b[start:end]), " \t,;")
	if n := len(address); n > 1 && address[0] == '"' && address[n-1] == '"' {
		address = address[1 : n-1]
	}
	return address, b[i:], true
}

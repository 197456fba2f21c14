package wire

import (
	"slices"
	"strings"
)

// Rcpt is the argument of RCPT. fmt and slog print a placeholder for it.
type Rcpt struct {
	hidden
	To     Path
	Notify string // NOTIFY (RFC 3461 section 4.1): "", "NEVER", or some of "SUCCESS,FAILURE,DELAY"
	ORcpt  string // ORCPT (RFC 3461 section 4.2), still encoded: an address
}

// ParseRcpt parses the text after RCPT, such as "TO:<a@b.example>
// NOTIFY=NEVER". offered are the extensions that this transaction may use.
// Without DSN, its parameters are checked and dropped, as in ParseMail. Without
// SMTPUTF8, a path in UTF-8 gives ErrUTF8; so leave SMTPUTF8 out if MAIL did
// not have it as a parameter. With ErrRouting the Rcpt is complete, for clients
// that may relay.
func ParseRcpt(arg []byte, offered Extensions) (Rcpt, error) {
	if !foldPrefix(arg, "TO:") {
		return Rcpt{}, ErrSyntax
	}
	to, params, err := parsePath(arg[len("TO:"):], false)
	if err != nil {
		return Rcpt{}, err
	}
	r := Rcpt{To: to}
	if err := setParams(&r, rcptParams, params, offered); err != nil {
		return Rcpt{}, err
	}
	if to.NeedsUTF8() && !offered.Has(SMTPUTF8) {
		return Rcpt{}, ErrUTF8
	}
	if strings.ContainsAny(to.local, routingOctets) {
		return r, ErrRouting
	}
	return r, nil
}

// routingOctets in a local part ask its server to relay to another host, as in
// "a%c.example@b.example". A server that trusts our address would relay such mail for
// anybody. Postfix and Exim, too, refuse these octets from strangers.
const routingOctets = "@%!"

var rcptParams = []paramRule[Rcpt]{
	{"NOTIFY", DSN, true, (*Rcpt).setNotify},
	{"ORCPT", DSN, true, (*Rcpt).setORcpt},
}

func (r *Rcpt) setNotify(value []byte, _ Extensions) error {
	r.Notify = upper(value)
	if !goodNotify(r.Notify) {
		return ErrParamValue
	}
	return nil
}

func (r *Rcpt) setORcpt(value []byte, offered Extensions) error {
	r.ORcpt = string(value)
	if !goodORcpt(r.ORcpt, offered) {
		return ErrParamValue
	}
	return nil
}

var notifyWords = []string{"SUCCESS", "FAILURE", "DELAY"}

func goodNotify(s string) bool {
	if s == "NEVER" {
		return true
	}
	seen := 0
	for word := range strings.SplitSeq(s, ",") {
		i := slices.Index(notifyWords, word)
		if i < 0 || seen&(1<<i) != 0 {
			return false
		}
		seen |= 1 << i
	}
	return true
}

// goodORcpt checks "type;address" (RFC 3461 section 4.2). An address of the type utf-8 (RFC 6533
// section 3) may contain unencoded UTF-8 if SMTPUTF8 was offered.
func goodORcpt(s string, offered Extensions) bool {
	kind, addr, ok := strings.Cut(s, ";")
	if !ok || kind == "" || addr == "" || len(s) > maxORcpt {
		return false
	}
	for i := 0; i < len(kind); i++ {
		if kind[i] >= 0x80 || !isAtext(kind[i]) || kind[i] == '+' || kind[i] == '=' {
			return false
		}
	}
	if foldEqual(kind, "utf-8") {
		return goodUTF8Xtext(addr) && (ascii(addr) || offered.Has(SMTPUTF8))
	}
	return goodXtext(addr)
}

// AppendTo appends the RCPT command with its CRLF for a server with these extensions. It leaves out
// parameters that the server does not offer, and any value that ParseRcpt would refuse.
func (r Rcpt) AppendTo(b []byte, server Extensions) []byte {
	b = append(b, "RCPT TO:"...)
	b = r.To.AppendTo(b)
	if server.Has(DSN) {
		if goodNotify(r.Notify) {
			b = append(append(b, " NOTIFY="...), r.Notify...)
		}
		if goodORcpt(r.ORcpt, server) {
			b = append(append(b, " ORCPT="...), r.ORcpt...)
		}
	}
	return append(b, "\r\n"...)
}

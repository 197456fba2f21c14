package wire

import "strconv"

// Body is the parameter BODY (RFC 6152 section 2).
type Body uint8

// The values of BODY. BINARYMIME (RFC 3030) is never offered.
const (
	BodyUnset Body = iota
	Body7Bit
	Body8BitMIME
)

// Mail is the argument of MAIL. fmt and slog print a placeholder for it.
type Mail struct {
	hidden
	From       Path
	Size       int64  // SIZE (RFC 1870), octets; -1: not given
	Body       Body   // BODY
	SMTPUTF8   bool   // RFC 6531
	RequireTLS bool   // RFC 8689
	Ret        string // RET (RFC 3461 section 4.3): "", "FULL" or "HDRS"
	EnvID      string // ENVID (RFC 3461 section 4.4): still in xtext
}

// ParseMail parses the text after MAIL, such as "FROM:<a@b.example> SIZE=1".
// offered are the extensions that this session offered. From may lack a domain.
// Errors: those in errors.go, for which ReplyForParse returns the replies.
//
// QUIRK: programs send parameters after HELO, which offers none, or without reading
// the reply to EHLO. Like Postfix, ParseMail always accepts SIZE and BODY.
// Parameters of SMTPUTF8 and DSN that were not offered are checked and dropped.
// REQUIRETLS is a demand, so it cannot be dropped and gives ErrParameter.
func ParseMail(arg []byte, offered Extensions) (Mail, error) {
	m := Mail{Size: -1}
	if !foldPrefix(arg, "FROM:") {
		return Mail{}, ErrSyntax
	}
	from, params, err := parsePath(arg[len("FROM:"):], true)
	if err == ErrPath {
		err = errReversePath
	}
	if err != nil {
		return Mail{}, err
	}
	m.From = from
	if err := setParams(&m, mailParams, params, offered); err != nil {
		return Mail{}, err
	}
	if m.From.NeedsUTF8() && !m.SMTPUTF8 {
		return Mail{}, ErrUTF8
	}
	return m, nil
}

var mailParams = []paramRule[Mail]{
	{"SIZE", 0, true, (*Mail).setSize},
	{"BODY", 0, true, (*Mail).setBody},
	{"SMTPUTF8", SMTPUTF8, false, func(m *Mail, _ []byte, _ Extensions) error {
		m.SMTPUTF8 = true
		return nil
	}},
	{"REQUIRETLS", 0, false, (*Mail).setRequireTLS},
	{"RET", DSN, true, (*Mail).setRet},
	{"ENVID", DSN, true, (*Mail).setEnvID},
	// QUIRK: Exchange and KMail send "AUTH=<>" (RFC 4954 section 5) although AUTH
	// was not offered. It is ignored.
	{"AUTH", 0, true, func(*Mail, []byte, Extensions) error { return nil }},
}

func (m *Mail) setSize(value []byte, _ Extensions) error {
	n, huge, ok := number(value)
	switch {
	case !ok:
		return ErrParamValue
	case huge:
		return ErrSizeHuge
	}
	m.Size = n
	return nil
}

func (m *Mail) setBody(value []byte, _ Extensions) error {
	switch {
	case foldEqual(value, "7BIT"):
		m.Body = Body7Bit
	case foldEqual(value, "8BITMIME"):
		m.Body = Body8BitMIME
	default:
		return ErrParamValue
	}
	return nil
}

func (m *Mail) setRequireTLS(_ []byte, offered Extensions) error {
	if !offered.Has(RequireTLS) {
		return ErrParameter
	}
	m.RequireTLS = true
	return nil
}

func (m *Mail) setRet(value []byte, _ Extensions) error {
	m.Ret = upper(value)
	if !goodRet(m.Ret) {
		return ErrParamValue
	}
	return nil
}

func (m *Mail) setEnvID(value []byte, _ Extensions) error {
	m.EnvID = string(value)
	if !goodEnvID(m.EnvID) {
		return ErrParamValue
	}
	return nil
}

func goodRet(s string) bool   { return s == "FULL" || s == "HDRS" }
func goodEnvID(s string) bool { return s != "" && len(s) <= maxEnvID && goodXtext(s) }

// AppendTo appends the MAIL command with its CRLF for a server with these extensions. It leaves out
// parameters that the server does not offer, a negative SIZE, and any value that ParseMail would
// refuse.
func (m Mail) AppendTo(b []byte, server Extensions) []byte {
	b = append(b, "MAIL FROM:"...)
	b = m.From.AppendTo(b)
	if m.Size >= 0 && server.Has(Size) {
		b = append(b, " SIZE="...)
		b = strconv.AppendInt(b, m.Size, 10)
	}
	if server.Has(EightBitMIME) {
		switch m.Body {
		case Body7Bit:
			b = append(b, " BODY=7BIT"...)
		case Body8BitMIME:
			b = append(b, " BODY=8BITMIME"...)
		}
	}
	if m.SMTPUTF8 && server.Has(SMTPUTF8) {
		b = append(b, " SMTPUTF8"...)
	}
	if m.RequireTLS && server.Has(RequireTLS) {
		b = append(b, " REQUIRETLS"...)
	}
	if server.Has(DSN) {
		if goodRet(m.Ret) {
			b = append(append(b, " RET="...), m.Ret...)
		}
		if goodEnvID(m.EnvID) {
			b = append(append(b, " ENVID="...), m.EnvID...)
		}
	}
	return append(b, "\r\n"...)
}

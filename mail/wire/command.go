package wire

import "slices"

// A Verb is the first word of a command.
type Verb uint8

// The verbs that a session knows. VerbHTTP stands for every HTTP method: a web page
// has made a browser connect here, and the session must not answer it.
const (
	VerbUnknown Verb = iota
	VerbHELO
	VerbEHLO
	VerbLHLO
	VerbMAIL
	VerbRCPT
	VerbDATA
	VerbBDAT
	VerbRSET
	VerbNOOP
	VerbQUIT
	VerbVRFY
	VerbHELP
	VerbSTARTTLS
	VerbEXPN
	VerbAUTH
	VerbETRN
	VerbXCLIENT
	VerbXFORWARD
	VerbHTTP
)

var verbNames = [...]string{
	VerbUnknown: "unknown", VerbHELO: "HELO", VerbEHLO: "EHLO", VerbLHLO: "LHLO", VerbMAIL: "MAIL",
	VerbRCPT: "RCPT", VerbDATA: "DATA", VerbBDAT: "BDAT", VerbRSET: "RSET", VerbNOOP: "NOOP",
	VerbQUIT: "QUIT", VerbVRFY: "VRFY", VerbHELP: "HELP", VerbSTARTTLS: "STARTTLS", VerbEXPN: "EXPN",
	VerbAUTH: "AUTH", VerbETRN: "ETRN", VerbXCLIENT: "XCLIENT", VerbXFORWARD: "XFORWARD", VerbHTTP: "HTTP",
}

var httpMethods = []string{"GET", "POST", "HEAD", "PUT", "OPTIONS", "CONNECT", "DELETE", "PATCH", "TRACE"}

// ParseCommand splits a line that Line returned into the verb, whose case is ignored,
// and the argument without white space around it. arg is a sub-slice of line.
// QUIRK: scripts send white space before the verb. It is skipped.
func ParseCommand(line []byte) (v Verb, arg []byte) {
	word, arg := cutBlank(skipBlank(line))
	is := func(name string) bool { return foldEqual(word, name) }
	if i := slices.IndexFunc(verbNames[VerbHELO:VerbHTTP], is); i >= 0 {
		v = VerbHELO + Verb(i)
	} else if slices.ContainsFunc(httpMethods, is) {
		v = VerbHTTP
	}
	return v, trimBlank(arg)
}

// String returns the verb as it is written in commands.
func (v Verb) String() string {
	if int(v) < len(verbNames) {
		return verbNames[v]
	}
	return verbNames[VerbUnknown]
}

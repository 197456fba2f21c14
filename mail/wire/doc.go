// Package wire parses and writes SMTP: command lines, replies, paths and
// their parameters, and the framing of message data (RFC 5321, 2920, 3030).
//
// A session reads a line (line.go), splits off the verb (command.go) and passes the
// rest to ParseMail, ParseRcpt, ParseHelo or ParseBdat (mail.go, rcpt.go, argument.go),
// which parse paths (address.go, mailbox.go, path.go). Replies are in reply.go and
// parsereply.go, the extensions that a server offers in ehlo.go. Message data passes
// through a Framer (frame.go) or a Liner (liner.go), which share one pass over every
// octet (lines.go, nuldot.go; usual_amd64.go and usual_other.go skip ordinary lines), and, if it
// has to change for the server, through Normalise and a Stuffer (stuff.go).
//
// Commands are parsed as leniently as Postfix does by default; a test compares the two.
// Control characters, lengths and ambiguous input are treated more strictly. Each
// tolerated form has a comment that begins with QUIRK.
//
// The package has no sockets and no policy. Input from a peer is parsed into
// plain values. Output is built from these values and never copied from an
// input line, so a client cannot smuggle anything to a server.
package wire

// Package mail has no code. Below it are protocols and formats, which know no policy:
//
//	wire                   the syntax of SMTP
//	dns, dnsname           the only resolver, with its cache; international and registered names
//	dkim                   verifies signatures, and has the keys that sign outgoing mail
//	unpack                 opens archives, office documents and PDF
//	mailfile, mboxline     messages as mail programs and servers save them
//	headerline, fieldtext  what servers do to a header's lines; From and Message-ID as text
//	cms                    tells a signed file from signed mail
//	bounce                 whether a refusal means "no such mailbox"
//	dedup                  whether a message is the same one again
//	lookalike              texts and names that look alike
//	sessionid              the ids of sessions
//
// The parser of MIME is stream/mime, and the checks that use these packages are below filter.
package mail

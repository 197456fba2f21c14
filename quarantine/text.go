package quarantine

import (
	"sluice/mail/fieldtext"
	"sluice/mail/wire"
	"sluice/tracking/mailquery"
)

const (
	// subjectSize and nameSize are the lengths to which subjects and names are cut: 80 characters, two
	// lines of a phone, and 40, one line.
	subjectSize, nameSize = 80, 40
	// addressSize is the longest address (RFC 5321 section 4.5.3.1).
	addressSize = 320
	// readSize is the length to which foreign texts are cut first: 4 KiB. Some have a megabyte.
	readSize = 4 << 10
)

// shown returns foreign text as one harmless line of at most size characters (wire.OneLine). Of
// links, only the hosts stay: the rest is not worth reading, and mail programs make it clickable.
func shown(text string, size int) string {
	return wire.OneLine(mailquery.ShortenLinks(wire.OneLine(text, readSize)), size)
}

// author splits a stored From field into a name and an address. Either may be empty.
func author(from string) (name, address string) {
	name, address = fieldtext.SplitFrom(from[:min(len(from), readSize)])
	return shown(name, nameSize), shown(address, addressSize)
}

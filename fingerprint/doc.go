// Package fingerprint recognises changed copies of known messages, without storing anything that
// could be read again.
//
// A Builder reads a message while it arrives and makes a Sketch of a few hundred octets. The
// Catalogue has the sketches of campaigns: mail that somebody reported, or that a feed lists. It
// finds the campaigns that a new message belongs to:
//
//	text     the smallest hashes of all groups of three words: changed copies share many
//	exact    one hash of all words, for short texts
//	files    hashes of attached files
//	links    hashes of the domains and pages that the message leads to; they only give a score
//
// Good mail has much in common with bad: footers of lists, legal notices, texts that phishing
// copies. Good records what the mail of several senders contains, which is then ignored, and which
// texts belong to a single sender. It also learns each sender's templates, which reports of his mail
// leave out.
//
// All hashes depend on a secret Seed. Without it nobody can forge a message that matches another,
// or guess the text behind a sketch.
//
// # Files
//
//	text.go, fold.go       words of a text, and letters that look alike
//	batch.go               words on their way to the builder
//	builder.go, sketch.go  the sketch of a message; seed.go: the secret
//	catalogue.go           campaigns; rows.go, slots.go: their memory outside Go's heap
//	lookup.go              finds the campaigns that a message resembles
//	passage.go             tells a shared footer from a changed copy
//	good.go                what good mail has in common; takeback.go: what a report undoes of it
//	delivered.go           finds bad messages that were already delivered
//	feed.go                the format of a feed; subscriber.go reads feeds, publisher.go serves one
package fingerprint

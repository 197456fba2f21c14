// Package leak finds data that must not leave in outgoing mail: numbers of payment cards, IBANs, and the
// operator's words. It reads all of each text as it arrives, and keeps only a few kilobytes of it.
//
//	octets -> mime.Text -> markup, for HTML and office XML -> text -> numbers, words
//
//	module.go   the filter module: which parts are read, and its findings
//	markup.go   takes tags out, so that runs are joined and cells kept apart
//	text.go     brings characters into one form, and takes links out
//	numbers.go  where numbers begin and end; issuers.go: which are valid
//	words.go    words and phrases; wordlist.go: those to look for
//	incoming.go the same reader and matcher, for the banned words of incoming mail
//
// It is for mistakes. Whoever wants to hide data can, in a picture or an encrypted archive.
package leak

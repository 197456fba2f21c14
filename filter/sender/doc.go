// Package sender answers the question "who sent this message?" for all who ask it: lists,
// reputation, greylisting, fingerprints, reports and the learned score.
//
// A message ends in four steps. Each is over before the next begins, for arriving and stored mail alike:
//
//	Finish   headers, links, starter and learning have read the content
//	Found    who wrote it: headers and links judge it as a stranger's; learning reads its features, once
//	Placed   the standing, after the model's doubt: known senders' excuses; both models publish their points
//	tally    every limit that depends on the other findings' sum
//
// It looks nothing up: filter/auth checks SPF, DKIM and DMARC, and then calls Identify.
package sender

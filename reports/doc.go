// Package reports learns which mail is spam and which is not, from operators, from users, and from
// mail that is evidence by itself.
//
//	an operator      sluice report, POST /-/reports      Desk.Submit
//	a user           the same, in his name              Desk.Submit
//	either, by id    the story of a message             Desk.Recall, Desk.Submit
//	a user by mail   Mailbox, if the message has a      Desk.Submit
//	                 receipt that names him
//	a release        Module, when it is delivered       Desk.Take
//	a trap           Module, when the message ends      Desk.learn
//	a refusal        Module, if the evidence is strong  Desk.learn
//
// Each of these is a vote on the campaign that the message belongs to (package fingerprint). All
// pods have all votes, and each computes the same result from them: whether the campaign is
// refused, for whom, or only scores. Wrong reports must do little harm: one user alone never gets
// mail refused, and a campaign never affects other mail of the sender who wrote its text.
//
// # Files
//
//	desk.go       receives reports
//	cast.go       enters a vote; vote.go: its format; book.go: all votes; standing.go: their result
//	checked.go    reads and writes votes so that a failure of the memory is noticed
//	archive.go    keeps votes when all pods stop; keys.go: and when the secret changes
//	receipt.go    a header field by which recipients prove that they got a message
//	forwarded.go  finds receipts in a report; mailbox.go: receives reports by mail
//	origin.go     what pods remember of their last messages, for reports without a receipt or a file
//	lesson.go     passes reports and evidence on, for the learned score
//	module.go     the module of the chain; evidence.go: which messages are evidence
package reports

// Package reports learns which mail is spam and which is not, from operators, from users, and from
// mail to spamtraps.
//
//	an operator      sluice report, POST /-/reports      Desk.Take
//	a user           the same, in his name              Desk.Take
//	either, by id    the story of a message             Desk.Recall, Desk.Take
//	a user by mail   Mailbox, if the message has a      Desk.Take
//	                 receipt that names him
//	a trap           Module, when the message ends      Desk.learn
//
// Each of these is a vote on the campaign that the message belongs to (package fingerprint). All
// pods have all votes, and each computes the same result from them: whether the campaign is
// refused, for whom, or only scores. Wrong reports must do little harm: one user alone never gets
// mail refused, users and traps never that of a known sender, and a campaign never affects other mail of the sender who
// wrote its text.
//
// A person's report also gets a record (package reported), by which it is listed, protects its reporter, and is undone.
// A report changes nothing else: what follows is derived from the votes and records in force, and ends with them.
//
// Stores keep both when all pods stop. Reports and evidence are also passed on, for the learned score.
package reports

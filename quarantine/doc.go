// Package quarantine lists held mail, carries out what people decide about it, and sends digests
// of new messages.
//
// It stores no message. A held message waits with its sender, who is told to retry until somebody
// releases it, or it is in a mailbox for quarantined mail, or in the vault. Package tracking has the
// outcomes of the first two kinds, and package settings has people's decisions. The vault's copies and
// waiting mail are listed as held mail is.
//
//	tracking: outcomes \                       / digests -> mailboxes
//	vault: entries     - List: Held, a row each - CarryOut, Restore -> mailboxes
//	settings: records  /                       \ Release, Ask, Delete -> settings
//
// # Files
//
//	desk.go     what the package needs from others
//	held.go     one held message; list.go finds them, with people's decisions
//	tenure.go   keeps a domain's earlier mail from its next tenant
//	versions.go one row for a message that pods of two versions have held
//	release.go  carries out decisions; entry.go chooses the list entry for a sender
//	stored.go   one message in the vault; storedlist.go lists them, storeddigests.go for digests
//	storedrelease.go delivers or removes one; restore.go sends copies again
//	link.go     links in digests, which release mail without signing in
//	plan.go     when a mailbox gets a digest; early.go: sooner, if a sender may give up
//	rounds.go   finds the digests that are due, each for one pod; send.go sends and records them
//	backlog.go  where the vault has entries that no digest has listed; scout.go: one pod finds them for all
//	readers.go  who gets a digest: the mailbox, another reader, or the members of a group
//	logbook.go  what digests have listed; logbookpods.go and logbookstores.go pass it on
//	told.go     the same in registers, for pods of versions without a logbook
//	letter.go   the text of a digest, from letter.txt and letter.html; text.go: foreign text in it
package quarantine

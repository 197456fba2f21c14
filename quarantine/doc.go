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
// One pod sends each digest. A logbook, which pods and stores share, records what digests have listed, and
// a message that it lacks is in the next one. The links in a digest release mail without a sign-in.
//
// # Below it
//
//	vault              stores mail, encrypted: the quarantine, and copies of delivered mail
//	vault/spool        takes mail for a server that is down, and delivers it later
//	outline, bodytext  the text, links and files of a stored message, for a person who has to judge it
//	feedback           mails staff their users' requests and reports
package quarantine

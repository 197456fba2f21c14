// Package vaultmail puts mail into the vault while its sender waits, and delivers it from there.
//
//	shelve.go    a Destination that confirms a message once most stores have it: held and waiting mail
//	copy.go      a Destination around a server, which keeps a copy of what that server confirms
//	sent.go      keeps a copy of outgoing mail for its sender
//	card.go      what is stored about a message for one mailbox, and the envelope that comes out of it
//	excerpt.go   the module that collects the text and the names of files for cards
//	content.go   a message's octets as the vault takes them
//	courier.go   releases, drains and restores an entry; attach.go wraps a copy in a new message
//
// Package vault knows nothing of SMTP, and package stream nothing of shelves. This package does not decide who may
// have an entry delivered, nor when mail waits.
package vaultmail

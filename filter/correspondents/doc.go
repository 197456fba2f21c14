// Package correspondents lets outgoing mail speak about incoming mail: it recognises answers from people whom a mailbox has
// written to, and bounces of mail that the mailbox never sent.
//
//	book.go      the Book: who wrote to whom, for all pods
//	outgoing.go  the module that fills it from delivered outgoing mail
//	quota.go     how many senders one mailbox can make known to its tenant
//	incoming.go  the module that finds correspondents and answers, and spares them greylisting
//	stamp.go     X-Sluice-Sent, which outgoing mail gets and its bounces return
//	report.go    reads the header that a delivery report returns
//
// Package sender decides whether From is authenticated, and who is known.
package correspondents

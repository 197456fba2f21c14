// Package abuse limits what a stolen account can send: it defers recipients beyond a rate, suspends
// senders, and tells the tenant's admins. Mail never waits for it, as it answers from this pod's memory.
//
//	module.go      the filter module: what is checked at RCPT, and counted at the end
//	counts.go      the table of counts, of bounded size; share.go: how they reach other pods
//	suspension.go  suspensions, which are registers; record.go: their format
//	notice.go      which pod tells the admins, and when; letter.go and letter.txt: the mail
//	guard.go       Guard, which has all of this and outlives a reload
package abuse

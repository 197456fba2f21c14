// Package spool takes mail for a route whose servers are down, and delivers it when one is back.
//
// The mail waits on a shelf of the vault, so it belongs to no pod. Any pod delivers it, under the vault's claims. What a
// pod remembers only saves time: nothing is lost or doubled if it is forgotten.
//
//	spool.go        the Spool, and its clock
//	destination.go  the Destination that turns from a server to the shelf
//	outages.go      which servers are down, since when, and whether they are back
//	recipients.go   for whom mail is taken
//	drain.go        one pass over the shelf; share.go: which pod serves a mailbox; pauses.go: waits after failures
//	refusals.go     doubts a server that refuses everything
//	failure.go      moves mail that has failed to the held shelf, and tells its sender; notice.go writes to him
//	status.go       what operators see
package spool

// Package vault keeps sealed messages in several stores, without a leader and without an index that it depends on.
//
//	vault.go     shelves, entries, errors and options
//	card.go      what is known about a message, as it is stored
//	keys.go      the keys, and the hashes that stand for tenants and addresses
//	name.go      names of entries, pieces and marks; ids
//	scope.go     whose entries a caller means
//	majority.go  writes that count when most stores have them
//	fetch.go     reads from the first store that has a sound copy
//	scan.go      lists of most stores as one, and what marks say about an entry
//	write.go     sealing a message while it arrives
//	read.go      opening cards and messages
//	walk.go      all names of a shelf, oldest first
//	choice.go    selecting entries by their cards; ahead.go reads several objects at once, in order
//	list.go      pages and searches, newest first
//	timeline.go  held entries by time, a short cut for lists of many mailboxes
//	arrivals.go  held entries that are new, for digests; batch.go passes many on in parts
//	claim.go     delivering or moving an entry once
//	remove.go    deleting an entry, erasing a person
//	care.go      upkeep: repairing stores and removing what has expired
//	schedule.go  when care runs, and on which pod
//	status.go    what operators see
//	orphans.go   waiting mail in the stores of a vault that is turned off
//	export.go    entries as an mbox; unopened.go writes them as they are stored
//
// It knows nothing of SMTP sessions, policy or rights; the packages below it join it to package stream.
// docs/dev/vault-objects.md describes the format.
package vault

// Package tracking remembers the outcome of each message, and finds it again. Outcomes are in the
// memory of all pods, and sealed in stores if there are any.
//
//	outcome.go   the outcome of one transaction
//	query.go     what to search for, and whose mail may be seen
//	bounce.go    ParseQuery makes a Query of whatever a person pastes
//	tenure.go    keeps a domain's earlier mail from its next tenant
//	bounce.go    ParseQuery makes a Query of whatever a person pastes; date.go reads dates
//	log.go       searches all pods; page.go merges their answers
//	union.go     joins the results of several searches
//	shadow.go    what would have happened without shadow mode
//	reason.go    the gravest reason for a score
//	erase.go     erases the subjects of a person's mail
//	whatif.go    what other thresholds would have done
//
// In each pod:
//
//	ring.go      holds its outcomes, and drops the oldest
//	search.go    finds the newest that match a Query (match.go)
//	held.go      keeps held mail once more, by itself and without most of its retries
//	handover.go  a pod that stops gives its outcomes to others
//
// In the stores:
//
//	archive.go   reads and writes a segment; object.go has the names of objects
//	flush.go     writes new outcomes every few seconds
//	stored.go    searches, the newest day first; listing.go lists a day, heldcache.go keeps held mail
//	tidy.go      deletes what is old or replaced; merge.go joins small objects
//	regroup.go   sorts stored mail by tenant
//	index.go     finds the held mail in the objects of earlier versions
//
// segment.go packs outcomes into segments of 1 MiB without pointers. Pods exchange segments, and
// stores keep them. entry.go has the format of one outcome, address.go and id.go those of
// addresses and ids, which most searches are for, author.go that of From, and outgoing.go what only outgoing mail has.
package tracking

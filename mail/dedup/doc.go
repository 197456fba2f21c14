// Package dedup answers the question "is this the same message again?" for all who ask it: the guard
// against second copies (RFC 1047), splits, detours, held mail and greylisting.
//
//	message.go  Identify: what names a message at each of its attempts
//	sender.go   the reverse-path without its changing tags
//	header.go   the header without the fields that servers write anew at each attempt
//	attempt.go  whether a copy from one client counts for another client's attempt
//
// A message that is wrongly taken for a retry is lost, while a retry that is overlooked is only
// delivered twice. So whatever is not known to change between attempts makes another message.
//
// Recipients are not part of a message. A copy belongs to the address to which it was delivered,
// after aliases, with its case and its +detail, as the server may keep these apart. A release
// belongs to a person (policy.Snapshot.Person).
//
// Pods of different versions compare the sums, and releases store them: they must never change.
package dedup

// Package reported has the records of people's reports: who has called which message spam or not spam, and when.
//
// Package reports writes a [Record] beside each vote, and keeps an [Index] of those of all pods. Whatever a report does
// beyond its vote is looked up there, and never written anywhere else: the tags for its reporter, and what counts for
// or against its sender. So it all ends when the record is removed, in whatever order reports are undone.
package reported

// Package mailboxes has the tenants' lists of mailboxes: which addresses exist, which of them belong
// together, and who has a role.
//
//	entry.go    what is stored about one address, and its format
//	index.go    an Index has all entries in memory, and answers for each recipient
//	list.go     a tenant's mailboxes, page by page
//	edit.go     the changes for a list that a person or a program gives
//	reading.go  the changes for a reading of a directory
//
// Each address is a record of its own in package settings, which fills the Index. So a change costs in
// proportion to itself, and two changes at once end with one place for each address. An address has
// one entry made by hand and one made by the directory, and neither writer touches the other's.
//
// An entry names its tenant, and counts only while its domain is that tenant's.
package mailboxes

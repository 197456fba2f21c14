// Package provision makes and reads the records by which a tenant gets, at run time, what otherwise only the
// configuration file can give it.
//
//	store.go    a Store, and the plan that collects the changes of one request
//	keys.go     keys of the file with the file's checks, such as copies and outgoing
//	tokens.go   tokens for the API
//	clients.go  relay clients
//	dkim.go     keys that sign outgoing mail
//
// Of tokens and passwords only hashes are saved. No look-up depends on the number of tenants. Package console
// decides who may make a change, and saves it.
package provision

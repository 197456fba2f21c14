// Package directory reads tenants' mailboxes from LDAP servers, and saves them as the API would. So no
// message waits for a directory, and a restart needs none.
//
//	source.go    a Source says which directory is read, and how
//	connect.go   the connection: always TLS, with limits for time and size
//	read.go      Read searches in pages; any error discards all that was read
//	build.go     turns entries into mailboxes, with further addresses, roles and members
//	follow.go    a Follower reads each directory when it is due, on one pod, and saves the difference
//	pods.go      pods tell each other how the readings have ended
//	problems.go  what an operator has to fix, and metrics
//
// Errors quote nothing that a server has sent, as they go to the log.
package directory

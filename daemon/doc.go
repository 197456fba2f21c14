// Package daemon is the running proxy: its services, its signals and the admin address.
//
// New opens the sockets and then the services, and puts the configuration in force. Serve
// joins the other pods, waits until all services are ready, and takes mail until it is stopped. The configuration in
// force is package site's: a service asks for it when it needs it, or follows it by its function apply.
//
// # Below it
//
//	site                holds the configuration in force, and answers the console from it
//	assemble            reads and checks the file, and has the table of all modules
//	scan                judges messages in files, for "sluice scan"
//	notice              tells operators of problems, by mail and by webhook
//	process             what the proxy needs of its operating system and of Go's runtime
//	tcptable, unixuser  which account of the host has sent a command to the admin address
//
// Of daemon, site and assemble, each knows only the later ones.
package daemon

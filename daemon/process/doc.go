// Package process is what the proxy needs of its operating system and of Go's runtime. It knows neither the
// configuration nor mail.
//
//	listen.go    listening sockets, also inherited ones, and their certificates
//	handover.go  a new process takes over the sockets and the data
//	process.go   core dumps, file descriptors, systemd, the garbage collector
package process

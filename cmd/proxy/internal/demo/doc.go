// Package demo has what "sluice demo" puts around the proxy: senders, mail servers and a name server, all in memory.
// The command itself, with the proxy's configuration, is cmd/proxy/demo.go.
//
//	server.go  the mail servers and the name server
//	inbox.go   the page with Ann's mail
//	mail.go    the first table: messages and their expected outcomes; files.go: their attachments
//	more.go    the second table: the vault and outgoing mail
package demo

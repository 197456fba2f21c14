// Package demo has what "sluice demo" puts around the proxy: senders, mail servers and a name server, all in memory.
// The command itself, with the proxy's configuration, is cmd/proxy/demo.go.
package demo

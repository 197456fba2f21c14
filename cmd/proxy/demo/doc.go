// Package demo has what "sluice demo" puts around the proxy: senders, mail servers, a name server and a scripted language
// model, all in memory. The command itself, with the proxy's configuration, is cmd/proxy/cli/demo.go.
package demo

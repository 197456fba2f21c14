// Package plugin runs the modules of other people: programs that read a message's events on standard
// input and write findings on standard output. docs/reference/module-abi.md has the protocol.
//
// No such code runs inside the proxy, where neither a loop nor a recursion could be stopped. A command is a
// child process. WebAssembly runs in a child that is our own binary, with an instance for each tenant.
// A worker that misses its deadline is killed and replaced.
//
// A Host starts the Set of a configuration, and puts it in force. In a chain, each module's scanner
// collects events while the data flows, and takes a worker only at the end of data. The workers of a
// replaced Set end with the last transaction that began with them.
//
// Whatever a module writes may quote mail. Only what it has declared in its hello reaches a log.
//
//	host.go     Host and Set: start, swap and stop
//	module.go   a module in the chain, and its rules
//	scanner.go  collects the events of one message, and publishes the answer
//	abi.go      frames, the hello and the answer
//	pool.go     keeps a module's workers running, and lends them
//	worker.go   one child process
//	wasm.go     the child's side for WebAssembly: compiler and instances
//	health.go   metrics, and problems for the status page
package plugin

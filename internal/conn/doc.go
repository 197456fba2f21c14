// Package conn is a TCP connection, in clear or under TLS, as a relay needs it.
//
// conn.go waits for input without holding a buffer, reports without waiting whether the
// peer is still there, and writes as long as there is progress. socket.go and fd.go are the
// descriptor below it, and chunk.go has the buffers. aside.go runs functions that need more
// stack than a waiting session should keep. The package knows no SMTP.
//
// pool.go and breaker.go are for clients of any kind of server: pool.go counts the connections to
// a server and keeps unused ones, and breaker.go keeps callers away from a server that does not
// work.
package conn

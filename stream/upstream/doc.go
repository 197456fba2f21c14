// Package upstream delivers messages to the recipients' servers.
//
// A Delivery (delivery.go, message.go) offers a message for some recipients, sends it
// and returns the server's replies. It talks to one server over a session
// (session.go). state.go says which command may follow which, transaction.go sends
// MAIL, RCPT and the message, exchange.go reads replies, and dotter.go converts
// content that came by BDAT for DATA.
//
// acquire.go finds a session. targets.go lists the servers of a route, with resolver.go
// and dane.go for the DNS; pool.go knows which sessions can replace each other, host.go
// how many connections a server may have, and health.go whether it works. If no session
// is kept, dial.go opens a connection, and greet.go, tls.go and client.go do all that
// comes before MAIL. While that lasts, meanwhile.go also accepts a session that another
// client gives back. limits.go learns how many connections and messages a server allows,
// and pause.go takes sessions from slow clients while they are scarce.
//
// offer.go knows which extensions servers offer, and offers them to clients. fit.go
// finds what a server cannot take, and check.go asks servers before there is mail.
// named.go knows which servers the routes name, so that each is asked once.
// reach.go finds out whether a route that was down is back.
// servers.go holds everything together, and settings.go is what a reload replaces.
//
// Outgoing mail has Servers of its own, in a Relay (relay.go). A Fanout (fanout.go) has a
// branch (branch.go) with a Delivery for each domain. remote.go finds a stranger's servers,
// demand.go the TLS that is due to each. patience.go and stall.go say how long to wait for them.
// second.go turns to one more after a deferral, and failure.go says which has failed, and why.
package upstream

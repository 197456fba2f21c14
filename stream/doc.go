// Package stream serves the clients that send mail. Each message is judged in memory and
// delivered to a Destination while its sender waits. Nothing is queued, and no file is
// written: until a destination has replied 250, the sender is responsible for the message
// (RFC 5321 section 6.1). Where the operator has chosen so, a destination is the vault.
//
// # How a message passes through
//
//	connect      server.go accepts the connection, crew.go has a goroutine for it, counter.go counts it
//	commands     session.go has the loop, command.go all verbs but these:
//	MAIL         transaction.go, which also has the end of a transaction; stack.go makes room for it
//	RCPT         recipient.go: policy decides, then the recipient's server replies;
//	             provenance.go finds settings and route by who the client is
//	             unlisted.go refuses those who are not in their tenant's list of mailboxes
//	DATA         pump.go reads octets into a message.go, holds them in its window.go and
//	             passes them to the modules of package filter; header.go reads the header
//	end of data  deliver.go: judge.go asks policy for each recipient, the destinations get
//	             the message with our header fields (trace.go), and their replies become one
//	afterwards   guard.go remembers a reply that the sender may not have got; record.go
//	             makes the record for the log
//
// Besides these files, an ordinary message needs only setup.go, destination.go and metrics.go.
//
// # Special cases
//
//	BDAT         bdat.go reads a message that comes in chunks, without DATA
//	refused      refusal.go makes the reply, delay.go delays it for suspicious clients
//	unsure       unsure.go defers what might be refused only because something is not known
//	turned away  turnaway.go refuses connections beyond the limits, and records each kind of 421
//	From         author.go: what lists may decide before the author is proven
//	held         held.go: the sender keeps the message until a person releases it
//	greylisted   greylist.go: mail of new senders is deferred until they send it again
//	large        flow.go begins to send a message that outgrows its window, before the final
//	             decision; detour.go is for a final decision that names another server
//	for us       destination.go: this process takes the message itself (Local)
//	the vault    parcel.go describes a message to what stands in for a server, or wraps it
//	our own      own.go delivers messages that Sluice has written, in a session with itself;
//	             sending.go does so from a reader, with any envelope; spool.go has what waiting mail needs
//	quarantined  onemailbox.go: one mailbox gets the message instead of the recipients
//	recipients   split.go: no single reply is true for all of them
//	next attempt retry.go knows which recipients have the message already. memory.go shares
//	             such notes with all pods, prefetch.go takes a stage's to and from Redis at once,
//	             notes.go defines their text, and exact.go has those
//	             that older pods read
//	outgoing     relay.go finds out who a relay client is, login.go has its AUTH, relayfield.go removes its
//	             secret field, relayrefusals.go quotes several servers in one reply. whole.go holds its
//	             message, departure.go lets others sign or encrypt it, and outgoing.go delivers it
//	             to all domains; handover.go to our own, in a session with ourselves;
//	             sent.go: what is kept and recorded of mail that has left
//	outgoing     relay.go finds out who a relay client is, login.go has its AUTH. whole.go holds its
//	             message, departure.go lets others sign or encrypt it, and outgoing.go delivers it. refill.go
//	             gives the room under a rate that refused recipients had to those who wait
//	             to all domains; handover.go to our own, in a session with ourselves
//	balancers    balancer.go finds those that hide the clients' addresses
//
// # Other packages and files
//
// Package upstream delivers to the recipients' servers, and package conn handles one connection,
// of a client or to a server. setup.go has the settings that a reload replaces, shutdown.go ends
// everything in order, and wirerules.go is for "sluice scan", which has no session.
//
// deprecated.go keeps earlier names.
package stream

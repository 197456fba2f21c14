package audit

import (
	"context"
	"net/http"
)

// An Actor is somebody who does something.
type Actor struct {
	Who     string // a mailbox, or the name of a token
	Peer    string // the other end of the connection, as HOST:PORT; "": there is none
	Account string // of this host, for a request at the admin address; "": not known
}

type accountKey struct{}

// WithAccount returns the context for a request that an account of this host has sent.
func WithAccount(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, accountKey{}, name)
}

// ActorOf returns the sender of a request, who acts under the name who.
func ActorOf(r *http.Request, who string) Actor {
	account, _ := r.Context().Value(accountKey{}).(string)
	return Actor{Who: who, Peer: r.RemoteAddr, Account: account}
}

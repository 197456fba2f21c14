package upstream

import (
	"errors"
	"net/netip"
	"syscall"

	"sluice/mail/wire"
	"sluice/policy"
)

// A serverError says with which remote server no session could be opened. Its text, which may be logged, has no name.
type serverError struct {
	error
	server string // see Fanout.ServerNames
}

func (e *serverError) Unwrap() error { return e.error }

// formatServer returns pl's host as Fanout.ServerNames has it. ip is zero if no address was tried. A bounce may go
// to anybody, so it tells nothing about the site's own network.
func (pl *pool) formatServer(ip netip.Addr) string {
	switch {
	case !pl.route.MX:
		return ""
	case policy.IsPublic(ip):
		return pl.name + "[" + ip.String() + "]"
	case ip.IsValid() || pl.ip.IsValid():
		return ""
	}
	return pl.name
}

// nameInError returns e with the name of pl's host for findServer, if that gets outgoing mail.
func (pl *pool) nameInError(ip netip.Addr, e wire.ReplyError) *wire.ReplyError {
	if pl.host.remote && e.Reply != replyPrivate {
		e.Err = &serverError{e.Err, pl.formatServer(ip)}
	}
	return &e
}

// findServer returns the name of the server that has caused err, or else that of the branch's last session.
func (b *branch) findServer(err error) string {
	if b.remote == nil {
		return ""
	}
	if e, is := errors.AsType[*serverError](err); is {
		return e.server
	}
	return b.remote.far.name
}

// describeDialFault returns ": " and why a server gave no session, or "". The words are our own, as those of errors have addresses.
func describeDialFault(fault *dialError) string {
	errno, isErrno := errors.AsType[syscall.Errno](fault)
	switch {
	case errors.Is(fault, errLate):
		return ": it did not answer in time"
	case errors.Is(fault, errGone):
		return ": it hung up"
	case errors.Is(fault, errReplyGarbled):
		return ": its answer is not SMTP"
	case fault.result == dialTimeout:
		return ": connection timed out"
	case isErrno:
		return ": " + errno.Error()
	}
	return ""
}

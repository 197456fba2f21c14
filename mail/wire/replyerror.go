package wire

import (
	"errors"
	"strconv"
)

// A ReplyError is an error with the reply that the client gets for it.
type ReplyError struct {
	Reply Reply // 4xx or 5xx
	Err   error // what happened, for the log; may be nil
	// Spoken: the reply came from the server, for the whole message.
	Spoken bool
	// Uncertain: the end of data was sent, and it is unknown whether the server
	// accepted the message.
	Uncertain bool
}

func (e *ReplyError) Error() string {
	text := "reply " + strconv.Itoa(e.Reply.Code) + " " + e.Reply.Enhanced
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}

func (e *ReplyError) Unwrap() error { return e.Err }

// ReplyFor returns the reply for an error, never a 2xx. Use it for every reply to an error. An
// error without a reply is our own fault: it gives a 451, so that the client keeps the message.
func ReplyFor(err error) Reply {
	if e, ok := errors.AsType[*ReplyError](err); ok && e.Reply.Code >= 400 {
		return e.Reply
	}
	return ReplyLocal
}

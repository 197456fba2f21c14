package upstream

import (
	"bytes"
	"sync"
	"time"

	"sluice/mail/wire"
)

var (
	quitLine = []byte("QUIT\r\n")
	rsetLine = []byte("RSET\r\n")
	dataLine = []byte("DATA\r\n")
)

// commands has buffers for groups of commands.
var commands = sync.Pool{New: func() any { b := make([]byte, 0, 1024); return &b }}

// commandsKeep is the largest buffer that is used again: 16 KiB, so that one message
// with many recipients does not cost memory for ever.
const commandsKeep = 16 << 10

func getCommands() *[]byte { return commands.Get().(*[]byte) }

func putCommands(b *[]byte) {
	if cap(*b) <= commandsKeep {
		commands.Put(b)
	}
}

// send writes a group of commands under a deadline that holds for the replies, too. If
// the server does not pipeline, next writes each command: b must not change until
// endGroup.
func (u *session) send(b []byte, deadline time.Time) error {
	if u.state == broken { // by a 421 after the last reply
		return u.fault(errGone)
	}
	if err := u.c.SetDeadline(deadline); err != nil {
		return u.fault(err)
	}
	u.asked = true
	if !u.ehlo.Ext.Has(wire.Pipelining) {
		u.unsent = b
		return nil
	}
	return u.write(b)
}

func (u *session) write(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	if _, err := u.c.Write(b); err != nil {
		return u.fault(err)
	}
	return nil
}

// next reads the reply to the next command of the group. fast means the same as for read.
func (u *session) next(fast int) (wire.Reply, error) {
	if len(u.unsent) > 0 {
		n := bytes.IndexByte(u.unsent, '\n') + 1
		line := u.unsent[:n]
		u.unsent = u.unsent[n:]
		if len(u.unsent) == 0 {
			u.unsent = nil
		}
		if err := u.write(line); err != nil {
			return wire.Reply{}, err
		}
	}
	return u.read(fast)
}

// endGroup ends a group after its last reply, which nothing may follow.
func (u *session) endGroup() error {
	u.unsent, u.asked = nil, false
	if err := u.checkSurplus(); err != nil {
		return err
	}
	u.in.Release()
	return nil
}

// checkSurplus fails if anything follows the replies that were due: with two replies to
// one command it is not certain which is meant. Only a 421, or the beginning of one, is
// allowed: it ends the session, and the replies before it are still valid.
func (u *session) checkSurplus() error {
	rest := u.in.Bytes()
	if len(rest) == 0 {
		return nil
	}
	if n := min(len(rest), len("421")); string(rest[:n]) != "421"[:n] {
		return u.fault(errReplyGarbled)
	}
	if _, n, err := u.parseReply(rest); err == wire.ErrReply || err == nil && n < len(rest) {
		return u.fault(errReplyGarbled)
	}
	_ = u.fault(errGone)
	u.in.Drop()
	return nil
}

// verdict reads the reply to MAIL, RCPT or DATA. With a 421 it also returns an error.
func (u *session) verdict(fast int) (wire.Reply, error) {
	r, err := u.next(fast)
	if err != nil {
		return r, err
	}
	switch {
	case r.Code == 421:
		return r, u.closing(r)
	case r.Class() > 3:
		u.refusals++
	case r.Class() == 3 && r.Code != fast:
		return r, u.fault(errReplyGarbled)
	}
	return r, nil
}

// read reads one reply and sanitises it. If the reply is one line, and fast is its code or the
// code's first digit, read returns only the code, which saves allocations.
func (u *session) read(fast int) (wire.Reply, error) {
	looked := 0
	for {
		b := u.in.Bytes()
		if bytes.IndexByte(b[looked:], '\n') >= 0 {
			if r, n := u.known(b, fast); n > 0 {
				u.in.Use(n)
				return r, nil
			}
			r, n, err := u.parseReply(b)
			if err == nil {
				r = r.Sanitised()
				u.learnReply(b[:n], r)
				u.in.Use(n)
				return r, nil
			}
			if err != wire.ErrShort {
				return wire.Reply{}, u.fault(errReplyGarbled)
			}
		}
		looked = len(b)
		if looked > wire.MaxReply {
			return wire.Reply{}, u.fault(errReplyGarbled)
		}
		if err := u.c.Fill(&u.in); err != nil {
			return wire.Reply{}, u.fault(err)
		}
	}
}

// known returns the reply at the beginning of b and its length, if that takes no allocation:
// its text is not needed, or it is the reply in u.memo. Otherwise the length is 0.
func (u *session) known(b []byte, fast int) (wire.Reply, int) {
	if fast != 0 {
		if code, n := wire.ReplyCode(b); n > 0 && (code == fast || code/100 == fast) {
			return wire.Reply{Code: code}, n
		}
	}
	if u.memoLen > 0 && bytes.HasPrefix(b, u.memo[:u.memoLen]) {
		return u.memoReply, u.memoLen
	}
	return wire.Reply{}, 0
}

// learnReply remembers a short reply of one line. Replies to the end of data are left out, as each
// of them has another queue id.
func (u *session) learnReply(raw []byte, r wire.Reply) {
	if u.state != awaiting && r.Class() == 2 && len(raw) <= len(u.memo) && bytes.IndexByte(raw, '\n') == len(raw)-1 {
		u.memoLen, u.memoReply = copy(u.memo[:], raw), r
	}
}

package cluster

import "encoding/binary"

const (
	// maxBody is the longest body of a call or an answer: 16 MiB, enough for the history that a
	// stopping pod hands over.
	maxBody = 16 << 20
	// maxMessages is the largest number of messages that wait on one stream: 2048, a full backlog of
	// calls and of answers. maxMessagesSize is the most that their bodies take: 1 GiB. Without limits,
	// a pod that does not read would fill our memory.
	maxMessages     = 2 * maxBacklog
	maxMessagesSize = 64 * maxBody
	// pieceSize is the size of the pieces in which a message is sent: 128 KiB. Changes are sent
	// between them, and need not wait for the whole message.
	pieceSize = 128 << 10
)

const (
	errTooMuch protocolError = "a call or an answer is too long"
	errMixed   protocolError = "a call or an answer is incomplete"
)

// A message is a call, or the answer to one. It may need several frames.
type message struct {
	kind frameType // callFrame or replyFrame
	id   uint32    // of the call
	call byte      // its kind
	none bool      // the called pod has no answer
	more bool      // more of the body follows
	body []byte
}

// split returns the next piece to send, and the rest if piece.more is set.
func (l message) split() (piece, rest message) {
	if len(l.body) <= pieceSize {
		return l, message{}
	}
	piece, rest = l, l
	piece.more = true
	piece.body, rest.body = l.body[:pieceSize], l.body[pieceSize:]
	return piece, rest
}

func (l message) encode(b []byte) []byte {
	flags := byte(0)
	if l.more {
		flags |= moreFlag
	}
	if l.none {
		flags |= noneFlag
	}
	return appendFrame(b, l.kind, flags, func(b []byte) []byte {
		b = binary.BigEndian.AppendUint32(b, l.id)
		return append(append(b, l.call), l.body...)
	})
}

// readMessage parses a frame of a message. The body is valid as long as the frame's.
func readMessage(f frame) (message, error) {
	if len(f.body) < 5 {
		return message{}, errCut
	}
	return message{
		kind: f.kind,
		id:   binary.BigEndian.Uint32(f.body),
		call: f.body[4],
		none: f.flags&noneFlag != 0,
		more: f.flags&moreFlag != 0,
		body: f.body[5:],
	}, nil
}

// join appends the next frame to the part of a message that has arrived. The frames of two
// messages never mix on a stream.
func (l message) join(next message) (message, error) {
	if !l.more {
		next.body = append([]byte(nil), next.body...)
		return next, nil
	}
	if next.kind != l.kind || next.id != l.id {
		return message{}, errMixed
	}
	if len(l.body)+len(next.body) > maxBody {
		return message{}, errTooMuch
	}
	next.body = append(l.body, next.body...)
	return next, nil
}

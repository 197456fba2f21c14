package antivirus

import (
	"bufio"
	"encoding/binary"
	"io"
	"time"
)

const (
	// maxMilterPacket is the longest packet that a milter may send: 64 KiB, as negotiated.
	maxMilterPacket = 64 << 10
	// maxMilterAnswers is the most that a milter may send about one message, in octets: 1 MiB, not
	// counting a new body.
	maxMilterAnswers = 1 << 20
	// newBody is the code of a packet with a part of a new body (SMFIR_REPLBODY).
	newBody = 'b'
)

// A milterConn is the connection that the milter library uses. The library believes any length that
// the peer claims, so a milterConn refuses packets that are too long. It also drops new bodies. It
// sends written data only at the next read, so that a message takes few system calls.
type milterConn struct {
	*connection
	out     *bufio.Writer
	head    []byte // the length and code of the current packet, as far as the library has not read them
	left    int    // octets of the packet after its head
	said    int    // octets that the milter has sent in all, without new bodies
	rewrote bool   // there was a new body
	// aside makes writes do nothing, and reads return "continue".
	aside bool
}

func newMilterConn(c *connection) *milterConn {
	return &milterConn{connection: c, out: bufio.NewWriter(c)}
}

func (c *milterConn) Write(p []byte) (int, error) {
	if c.aside {
		return len(p), nil
	}
	return c.out.Write(p)
}

func (c *milterConn) Read(p []byte) (int, error) {
	if len(c.head) == 0 && c.left == 0 {
		if err := c.packet(); err != nil {
			return 0, err
		}
	}
	if len(c.head) > 0 {
		n := copy(p, c.head)
		c.head = c.head[n:]
		return n, nil
	}
	n, err := c.connection.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

// packet reads the head of the next packet for the library.
func (c *milterConn) packet() error {
	if c.aside {
		c.head = []byte{0, 0, 0, 1, 'c'} // SMFIR_CONTINUE
		return nil
	}
	if err := c.out.Flush(); err != nil {
		return err
	}
	for {
		head := make([]byte, 5)
		if _, err := io.ReadFull(c.connection, head[:4]); err != nil {
			return err
		}
		size := binary.BigEndian.Uint32(head)
		if size == 0 || size > maxMilterPacket {
			return errGarbled
		}
		if _, err := io.ReadFull(c.connection, head[4:]); err != nil {
			return err
		}
		rest := int(size) - 1
		if head[4] == newBody {
			c.rewrote = true
			if _, err := io.CopyN(io.Discard, c.connection, int64(rest)); err != nil {
				return err
			}
			continue
		}
		c.said += int(size)
		if c.said > maxMilterAnswers {
			return errGarbled
		}
		c.head, c.left = head, rest
		return nil
	}
}

// Close sends what was written last and closes the connection.
func (c *milterConn) Close() error {
	_ = c.SetWriteDeadline(time.Now().Add(farewell)) // nobody waits for the end of a conversation
	_ = c.out.Flush()
	return c.connection.Close()
}

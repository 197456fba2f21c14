package stream

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// If another goroutine closed it, a whole message could be delivered before that one runs.
func TestOwnConnClosesAtOnceWithEndedContext(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	near, far := net.Pipe()
	defer far.Close()
	c := &ownConn{Conn: near}
	defer c.closeWith(ended)()
	if err := c.SetDeadline(time.Time{}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("the connection is still open: %v", err)
	}
}

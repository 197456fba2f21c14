package cluster

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"sluice/internal/pace"
)

const (
	// minRedial and maxRedial bound the pause before a pod dials another one again: 250 ms,
	// doubled each time, up to 30 s.
	minRedial = 250 * time.Millisecond
	maxRedial = 30 * time.Second
	// Of two pods, the one whose name comes first dials. The other one waits for secondDial, 5
	// s, and then dials as well, as some networks allow only one direction.
	secondDial = 5 * time.Second
	// secondDialNew replaces secondDial on a starting pod: 500 ms. It has to learn soon which
	// pods cannot be reached.
	secondDialNew = 500 * time.Millisecond
	// stableAfter is how long a stream must last to reset the pause to minRedial: 1 minute.
	stableAfter = time.Minute
	// maxHandshakes is the largest number of accepted connections that wait for the proof of the
	// secret: 64. Further ones are closed.
	maxHandshakes = 64
)

// stayConnected dials a member whenever there is no stream to it, until ctx ends. The streams
// that it opens last until the context streams ends.
func (p *Peer) stayConnected(ctx, streams context.Context, m member) {
	pause := secondDial
	if p.Ready() != nil {
		pause = secondDialNew
	}
	if p.name < m.name {
		pause = 0
	}
	for pace.Sleep(ctx, pace.Jitter(pause)) {
		if p.nodes.connected(m.name) {
			pause = secondDial
			continue
		}
		began := time.Now()
		err := p.connectTo(ctx, streams, m)
		p.logEnd(m.name, err)
		p.nodes.dialFailed(m.name)
		switch longer := max(2*pause, minRedial); {
		case time.Since(began) > stableAfter:
			pause = minRedial
		case longer > maxRedial && pause < maxRedial:
			p.log.Warn("a pod is there, but cannot be reached", "pod", m.name, "address", m.streams, "reason", err)
			pause = maxRedial
		default:
			pause = min(longer, maxRedial)
		}
	}
}

func (p *Peer) connectTo(ctx, streams context.Context, m member) error {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	c, err := p.dial(ctx, m.streams)
	if err != nil {
		return err
	}
	if c, err = p.handshake(ctx, c, true); err != nil {
		return err
	}
	s := p.newStream(c)
	s.dialed = m.name
	return s.serve(streams)
}

// handshake returns c, encrypted, once both sides have proved that they know the secret.
// Otherwise it closes c.
func (p *Peer) handshake(ctx context.Context, c net.Conn, dialed bool) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	_ = c.SetDeadline(time.Now().Add(handshakeTime)) // if this fails, so does the handshake
	secured, err := p.secrets.handshake(c, dialed)
	if err != nil {
		c.Close()
	}
	return secured, err
}

// accept serves the streams that other pods dial, until l is closed.
func (p *Peer) accept(ctx context.Context, l net.Listener, running *sync.WaitGroup) {
	handshakes := make(chan struct{}, maxHandshakes)
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			p.log.Warn("a cluster connection could not be accepted", "error", err)
			if !pace.Sleep(ctx, pace.Jitter(minRedial)) {
				return
			}
			continue
		}
		select {
		case handshakes <- struct{}{}:
		default:
			c.Close()
			continue
		}
		running.Go(func() {
			from := c.RemoteAddr().String()
			c, err := p.handshake(ctx, c, false)
			<-handshakes
			if err == nil {
				err = p.newStream(c).serve(ctx)
			}
			p.logEnd(from, err)
		})
	}
}

// logEnd logs why a stream ended or could not be opened.
func (p *Peer) logEnd(with string, err error) {
	if _, ok := errors.AsType[protocolError](err); ok {
		p.log.Error("a pod sends what no version of this program does", "pod", with, "reason", err)
	} else if errors.Is(err, errWrongSecret) {
		p.log.Warn("a pod has another cluster secret", "address", with)
	} else {
		p.log.Debug("a stream to another pod has ended, or was not opened", "pod", with, "reason", err)
	}
}

package cluster

import (
	"context"
	"net"

	"sluice/internal/pace"
)

// During an upgrade, two processes of one pod run side by side for a while. They share their
// entries by a stream over a socket pair, which needs no proof of the secret. Only one process
// can have the ports: the older one ends its Run, and may call it again if the newer one fails.

// Attach shares this process's entries with those of the process at the other end of c, until
// either side closes c. It returns once this process has the other's entries, or with an error
// after 15 s or if c is closed before.
func (p *Peer) Attach(c net.Conn) error {
	s := p.newStream(c)
	go p.serveAttached(s)
	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	return s.fetch(ctx)
}

// serveAttached serves the stream until it ends, at the latest when one of the processes exits.
func (p *Peer) serveAttached(s *stream) {
	p.logEnd("the other process of this pod", s.serve(context.Background()))
}

// Flush waits until the other pods, and the other process of this pod, have all changes made
// here, for 1 s at most. Call it before the process exits.
func (p *Peer) Flush() {
	p.pending.flush()
	engineOf(p).flush()
	p.nodes.await(context.Background(), p.ring.lastNumber(), pace.Limit(drainTime), true)
}

// Secrets returns the secrets in use. The process that takes over needs them to find entries: if
// none was configured, this process has generated one.
func (p *Peer) Secrets() [][]byte {
	var texts [][]byte
	for _, s := range p.secrets {
		texts = append(texts, s.text)
	}
	return texts
}

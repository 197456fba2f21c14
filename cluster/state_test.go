package cluster

import (
	"log/slog"
	"net"
	"testing"
)

// A pod that is not told would take this one for starting as long as their stream lasts.
func TestStateReachesEveryStream(t *testing.T) {
	p := New(Config{Log: slog.New(slog.DiscardHandler)})
	open := func() *stream {
		near, far := net.Pipe()
		t.Cleanup(func() { near.Close(); far.Close() })
		s := p.newStream(near)
		s.outbox.next() // its first HELLO has left
		return s
	}
	greet := func(s *stream) {
		if err := s.hello(appendHello(nil, "other", 0, p.card())); err != nil {
			t.Fatal(err)
		}
	}
	older, newer, ungreeted := open(), open(), open()
	greet(older)
	greet(newer)
	if d, _, _ := newer.outbox.next(); d.hello {
		t.Error("a card that has not changed is sent twice")
	}
	p.setState(Draining)
	greet(ungreeted)
	for name, s := range map[string]*stream{"older": older, "newer": newer, "ungreeted": ungreeted} {
		if d, _, _ := s.outbox.next(); !d.hello {
			t.Errorf("the %s stream does not tell of the new state", name)
		}
	}
}

package stream_test

import (
	"net"
	"testing"

	"sluice/internal/testkit/smtptest"
	"sluice/stream"
)

type sharedListener struct{ net.Listener }

func (sharedListener) SharesPort() bool { return true }

func TestLocalClientsWaitAtASharedPort(t *testing.T) {
	t.Parallel()
	h := startSmartHost(t, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go serve(h.server, &stream.Listener{Listener: sharedListener{l}, Proxy: hostOnly("127.0.0.1")}, make(chan error, 1))
	const waits, bounces = "451 4.7.1 Relay denied", "550 5.7.1 Relay denied"
	for client, want := range map[string]string{"127.0.0.1": waits, "172.17.0.2": waits, "203.0.113.5": bounces} {
		c := smtptest.Dial(t, l.Addr().String())
		c.Send("PROXY TCP4 " + client + " 192.0.2.1 4000 25")
		c.Hello()
		wantReplies(t, client, attemptBy(c, "z@z.test", agenda, "p@far.test", "p%far.test@y.test"), want, want)
		c.Quit()
	}
}

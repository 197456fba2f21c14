package process

import (
	"net"
	"strings"
	"testing"
	"time"
)

// An address that cannot be listened on ends the start with what to do about it.
func TestListenRemedies(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for address, want := range map[string]string{
		taken.Addr().String(): `; "ss -ltnp" shows which program has it`,
		"192.0.2.200:0":       "; this machine does not have that address",
	} {
		s, err := listen(t.Context(), "smtp", address)
		if err == nil {
			s.Close()
		}
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", address, err, want)
		}
	}
}

// An accept loop that hangs is reported as dead after a while.
func TestLivenessOfAcceptLoop(t *testing.T) {
	var l watchedListener
	now := time.Now()
	if !l.Alive(now) {
		t.Error("waiting, but dead")
	}
	l.left.Store(now.UnixNano())
	if !l.Alive(now.Add(acceptStall - time.Nanosecond)) {
		t.Error("at work, but dead")
	}
	if l.Alive(now.Add(acceptStall)) {
		t.Error("away for long, but alive")
	}
}

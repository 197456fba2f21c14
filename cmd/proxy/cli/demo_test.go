package cli

import (
	"net"
	"strings"
	"testing"

	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/test/smtptest"
)

// No other socket can get a port that the demo has chosen, be it the demo's own or another program's.
func TestDemoKeepsItsPorts(t *testing.T) {
	wanted := smtptest.FreeAddr(t)
	sockets, err := openDemoSockets(t.Context(), wanted, wanted)
	if err != nil {
		t.Fatal(err)
	}
	defer process.CloseSockets(sockets)
	if mail, console := sockets[0].Address, sockets[1].Address; mail != wanted || console == wanted {
		t.Errorf("mail at %s and the console at %s, want only mail at %s", mail, console, wanted)
	}
	for _, s := range sockets {
		if l, err := net.Listen("tcp", s.Address); err == nil {
			l.Close()
			t.Errorf("%s: another socket got %s", s.Name, s.Address)
		}
	}
}

// A store that loses everything at a stop must not stand behind a real 250.
func TestOnlyTheDemoHasAStoreInMemory(t *testing.T) {
	_, found := assemble.Load(goodConfig(t, storeSecret+`stores: [{name: memory, url: "`+demoStoreURL+`"}]`))
	if errs, _ := found.Split(); len(errs) == 0 || !strings.Contains(errs.Error(), demoStoreURL) {
		t.Errorf("errors: %v", errs)
	}
}

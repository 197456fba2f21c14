package process

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"sluice/test/released"
)

func TestReleasedHandOverIsRead(t *testing.T) {
	variable, line, _ := strings.Cut(released.Second.Read(t, "handover.txt"), "\n")
	var sockets []*Socket
	if err := json.Unmarshal([]byte(variable), &sockets); err != nil || len(sockets) != 4 || sockets[1].Name != "relay" || !strings.HasPrefix(sockets[1].Address, "127.0.0.1:") {
		t.Errorf("the sockets are %+v: %v", sockets, err)
	}
	var l legacy
	if err := json.Unmarshal([]byte(line), &l); err != nil || len(l.Secrets) != 1 || !bytes.HasPrefix(l.Secrets[0], []byte("derived from console.secret ")) {
		t.Errorf("the secrets are %q: %v", l.Secrets, err)
	}
}

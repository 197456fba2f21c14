//go:build integration

package main

import (
	"os"
	"path/filepath"
	"testing"

	"sluice/test/smtptest"
)

func TestCommandsWithPeersEndOnSignal(t *testing.T) {
	for _, peer := range peerOfCommand { // bench looks for them in PATH only
		t.Setenv("PATH", os.Getenv("PATH")+":"+filepath.Dir(smtptest.NeedPeer(t, peer)))
	}
	interruptCommands(t, func(name string) bool { return peerOfCommand[name] != "" })
}

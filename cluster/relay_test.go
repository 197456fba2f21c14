package cluster

import (
	"bytes"
	"context"
	"testing"

	"sluice/test/smtptest"
)

const echoCall = 1

func answersOf(p *Peer, kind byte, body []byte, to ...string) map[string][]byte {
	all := map[string][]byte{}
	for m, b := range p.Call(context.Background(), kind, body, to...) {
		all[m.Name] = b
	}
	return all
}

func patterned(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(i % 251)
	}
	return b
}

// Long answers arrive whole, and never more of them than the allowance waits in Redis.
func TestRelayGrants(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) { // time stands still, so no transfer is too slow
		const answers = 5
		long, from := patterned(maxGrant+maxGrant/2), &relayPod{name: "sender"}
		sender, recipient := newRelay(New(Config{}), 0), newRelay(New(Config{}), 0)
		sender.connected, recipient.connected = true, true
		arrived := make(chan []byte, answers)
		for id := range uint32(answers) {
			recipient.open[transferKey{from.name, id, true}] = arrived
			sender.send(transferKey{"recipient", id, true}, echoCall, long)
		}
		for len(sender.queue) > 0 {
			waiting := 0
			for _, p := range sender.queue {
				waiting += len(p.data)
				recipient.receivePiece(t.Context(), from, p)
			}
			if waiting > maxGranted {
				t.Fatalf("%d octets wait at once", waiting)
			}
			sender.queue = nil
			for _, p := range recipient.queue {
				sender.sendPieces(transferKey{"recipient", p.id, true}, p.offset)
			}
			recipient.queue = nil
		}
		if len(arrived) != answers || len(sender.sending)+len(recipient.receiving) > 0 {
			t.Fatalf("%d answers have arrived", len(arrived))
		}
		for range answers {
			if !bytes.Equal(<-arrived, long) {
				t.Error("an answer has changed")
			}
		}
	})
}

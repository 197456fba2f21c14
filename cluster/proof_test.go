package cluster

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
)

// Both sides learn that their secrets differ. A pod that dies in the middle is not blamed for that.
func TestHandshakeTellsDeathFromWrongSecret(t *testing.T) {
	ours, theirs := newSecrets([][]byte{testSecret}), newSecrets([][]byte{bytes.Repeat([]byte("x"), minSecret)})
	certificate, err := ownCertificate()
	if err != nil {
		t.Fatal(err)
	}
	for _, dialed := range []bool{true, false} {
		for wrong, other := range map[bool]func(net.Conn){
			true: func(c net.Conn) { _, _ = theirs.handshake(c, !dialed) },
			false: func(c net.Conn) {
				if dialed {
					_, _ = io.ReadFull(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{certificate}}), make([]byte, 32))
				} else {
					_ = tls.Client(c, &tls.Config{InsecureSkipVerify: true}).Handshake()
				}
			},
		} {
			x, y := socketPair(t)
			go func() { other(y); y.Close() }()
			if _, err := ours.handshake(x, dialed); err == nil || errors.Is(err, errWrongSecret) != wrong {
				t.Errorf("dialed %t, another secret %t: %v", dialed, wrong, err)
			}
			x.Close()
		}
	}
}

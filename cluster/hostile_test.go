package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"math"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

// A rogue is a connection to a pod from somebody who knows the secret but ignores the protocol.
type rogue struct {
	t testing.TB
	net.Conn
	body bytes.Buffer
}

func (w *world) rogue(t testing.TB, to *pod) *rogue {
	w.rogues = true
	a, b := connect(w.late, "rogue", to.at)
	to.accept <- b
	c, err := newSecrets([][]byte{testSecret}).handshake(a, true)
	if err != nil {
		t.Fatal(err)
	}
	return &rogue{t: t, Conn: c}
}

func (r *rogue) hello(name string) {
	r.Write(appendFrame(nil, helloFrame, 0, func(b []byte) []byte { return appendHello(b, name, 0, card{state: Ready}) }))
}

// push sends changes. first is the number of the first one.
func (r *rogue) push(first uint64, records []byte) {
	r.Write(appendFrame(nil, pushFrame, 0, func(b []byte) []byte {
		b = binary.BigEndian.AppendUint64(b, first)
		return append(binary.BigEndian.AppendUint32(b, 0), records...)
	}))
}

// until reads up to the next frame of a kind. It returns one without a body if the stream has
// ended.
func (r *rogue) until(kind frameType) frame {
	for {
		f, err := readFrame(r, &r.body)
		if err != nil || f.kind == kind {
			return f
		}
	}
}

func (r *rogue) expectEnd(what string) {
	r.t.Helper()
	r.SetReadDeadline(time.Now().Add(time.Second))
	if f := r.until(0); f.body != nil {
		r.t.Errorf("%s: got a frame of no type", what)
	}
	if _, err := r.Read(make([]byte, 1)); err == nil || strings.Contains(err.Error(), "timeout") {
		r.t.Errorf("%s: the stream goes on", what)
	}
	r.Close()
}

// TestRogues checks that a peer with the right secret cannot break a pod by sending garbage.
func TestRogues(t *testing.T) {
	smtptest.Long(t)
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		p := w.grow(2)[0]
		s := subjectOf(1)
		for name, send := range map[string]func(r *rogue){
			"no hello":        func(r *rogue) { r.push(1, nil) },
			"hello without":   func(r *rogue) { r.Write(appendFrame(nil, helloFrame, 0, nil)) },
			"hello as itself": func(r *rogue) { r.hello(p.name) },
			"long frame":      func(r *rogue) { r.hello("x"); r.Write([]byte{byte(pushFrame), 0, 0, 0, 0xff, 0, 0, 0}) },
			"short number":    func(r *rogue) { r.hello("x"); r.Write(appendFrame(nil, ackFrame, 0, nil)) },
			"cut record":      func(r *rogue) { r.hello("x"); r.push(1, []byte{1, 0xff, 0xff, 1}) },
			"hole":            func(r *rogue) { r.hello("hole"); r.push(77, appendRecord(nil, 99, 0)) },
			"NaN": func(r *rogue) {
				r.hello("x")
				r.push(1, p.tables.reputation.encode(nil, s, counts{good: float32(math.NaN())}))
			},
			"NaN in a snapshot": func(r *rogue) {
				r.hello("x")
				r.Write(appendFrame(nil, snapFrame, 0, func(b []byte) []byte {
					return p.tables.reputation.encode(b, s, counts{good: float32(math.NaN())})
				}))
			},
			"old change": func(r *rogue) {
				r.hello("x")
				r.Write(appendFrame(nil, pushFrame, 0, func(b []byte) []byte { return append(b, bytes.Repeat([]byte{0xff}, 12)...) }))
			},
			"question without end": func(r *rogue) {
				r.hello("x")
				for range maxBody/pieceSize + 1 {
					r.Write(message{kind: callFrame, id: 1, more: true, body: make([]byte, pieceSize)}.encode(nil))
				}
			},
		} {
			r, before := w.rogue(t, p), w.alarms.Load()
			send(r)
			r.expectEnd(name)
			synctest.Wait()
			if said := w.alarms.Load() > before; said != (name != "hello as itself") {
				t.Errorf("%s: the log says so: %v", name, said)
			}
		}
		if good, bad, unknown := p.Reputation([]byte("x")); good+bad+unknown != 0 {
			t.Error("something was counted")
		}
		p.Put(1, key(1), []byte("x"), time.Hour)
		time.Sleep(time.Second)
		same(t, w.alive(), 0)
	})
}

// TestNewerVersion sends frames and records that this version does not know. They are skipped, and
// confirmed.
func TestNewerVersion(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		p := w.grow(1)[0]
		r := w.rogue(t, p)
		r.hello("newer")
		r.Write(appendFrame(nil, 200, 255, func(b []byte) []byte { return append(b, "something new"...) }))
		records := append(appendRecord(nil, 77, 3), "new"...)
		records = encodeRegister(records, registerKey{1, key(1)}, &register{until: now + 100, version: 1, length: 1}, now)
		r.push(1, records)
		confirmed := uint64(0)
		for f := r.until(ackFrame); f.body != nil; f = r.until(ackFrame) {
			if confirmed, _, _ = number(f.body); confirmed == 2 {
				break
			}
		}
		if confirmed != 2 {
			t.Errorf("confirmed up to %d, want 2", confirmed)
		}
		if _, ok := p.Get(1, key(1)); !ok {
			t.Error("what it knows was skipped, too")
		}
		r.Close()
	})
}

// TestFloodOfEntries sends ten thousand times more entries than there is room for. Earlier entries
// stay known.
func TestFloodOfEntries(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		p := w.add(func(c *Config) { c.Memory = 1 << 20 })
		w.ready()
		p.Passed([]byte("friend"), netOf(1), "a.test")
		p.FirstSeen(context.Background(), []byte("new friend"))
		r := w.rogue(t, p)
		r.hello("flood")
		go func() { // the pod's answers have to go somewhere
			for {
				if _, err := readFrame(r, &r.body); err != nil {
					return
				}
			}
		}()
		next := uint64(1)
		for range 100 {
			var b []byte
			for n := range 3000 {
				b = p.tables.greylist.encode(b, subjectOf(int(next)+n), firstSeen{now}, now)
			}
			r.push(next, b)
			next += 3000
		}
		time.Sleep(time.Second)
		if !p.Known([]byte("friend")) {
			t.Error("a friend is forgotten")
		}
		if _, known := p.FirstSeen(context.Background(), []byte("new friend")); !known {
			t.Error("a new friend has to begin anew")
		}
		r.Close()
	})
}

// TestStalledPeers opens as many unauthenticated connections as a pod accepts, and checks that the
// pods still communicate.
func TestStalledPeers(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := w.grow(2)
		var idle []*linkEnd
		for range maxHandshakes + 10 {
			a, b := connect(w.late, "stranger", pods[0].at)
			pods[0].accept <- b
			idle = append(idle, a)
		}
		pods[1].Put(1, key(1), []byte("x"), time.Hour)
		time.Sleep(time.Second)
		same(t, pods, 0)
		time.Sleep(handshakeTime)
		w.rogue(t, pods[0]).Close() // there is room again
		for _, a := range idle {
			if _, err := a.Read(make([]byte, 1)); err == nil {
				t.Error("a stranger who says nothing got an answer")
			}
		}
	})
}

package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// FuzzFrame reads octets as frames. A frame that can be read is written the same way again, and a
// length in a header alone allocates no memory.
func FuzzFrame(f *testing.F) {
	f.Add(appendNumber(nil, ackFrame, 7))
	f.Add(appendFrame(nil, helloFrame, 0, func(b []byte) []byte { return appendHello(b, "a", 3, card{state: Ready, version: "1"}) }))
	f.Add(message{kind: callFrame, id: 3, call: 4, body: []byte("question")}.encode(nil))
	f.Add(binary.BigEndian.AppendUint32([]byte{byte(pushFrame), 0, 0, 0}, maxFrame))
	f.Fuzz(func(t *testing.T, in []byte) {
		r, body := bytes.NewReader(in), new(bytes.Buffer)
		for {
			at := len(in) - r.Len()
			got, err := readFrame(r, body)
			if body.Cap() > 4*len(in)+4096 {
				t.Fatalf("%d octets took %d", len(in), body.Cap())
			}
			if err != nil {
				if err != io.EOF && err != io.ErrUnexpectedEOF && err != errTooLong {
					t.Fatal(err)
				}
				return
			}
			back := appendFrame(nil, got.kind, got.flags, func(b []byte) []byte { return append(b, got.body...) })
			if was := in[at : len(in)-r.Len()]; !bytes.Equal(back[headerLen:], was[headerLen:]) || len(back) != len(was) {
				t.Fatalf("%x became %x", was, back)
			}
			if name, last, c, ok := readHello(got.body); ok && len(c.version) <= maxText && len(c.config) <= maxText {
				if b := appendHello(nil, name, last, c); !bytes.HasPrefix(got.body, b) {
					t.Fatalf("hello %x became %x", got.body, b)
				}
			}
			if l, err := readMessage(got); err == nil {
				l.encode(nil)
			}
		}
	})
}

// TestCardIsShort checks that a card fits into memberlist's messages, whatever its texts are.
func TestCardIsShort(t *testing.T) {
	long := string(bytes.Repeat([]byte("x"), 1000))
	b := card{version: long, config: long}.encode(nil)
	if len(b) > 128 {
		t.Errorf("it takes %d octets", len(b))
	}
	if c, ok := readCard(append(b, "what a newer version adds"...)); !ok || c.version != long[:maxText] {
		t.Errorf("it became %v, %v", c, ok)
	}
}

// Another version may send texts of any length that one octet can state.
func TestHelloWithLongTexts(t *testing.T) {
	for length := 1; length <= 255; length++ {
		text := strings.Repeat("x", length)
		b := appendHello(nil, text, 7, card{})
		b = b[:len(b)-2] // without the card's empty texts
		for range 2 {
			b = append(append(b, byte(length)), text...)
		}
		if name, last, c, ok := readHello(b); !ok || name != text || last != 7 || c != (card{version: text, config: text}) {
			t.Errorf("with %d octets: %q, %d, %v, %t", length, name, last, c, ok)
		}
	}
}

// TestLetters cuts messages into pieces and joins them again.
func TestLetters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{0, 1, pieceSize - 1, pieceSize, pieceSize + 1, 3 * pieceSize}).Draw(t, "size")
		whole := message{kind: replyFrame, id: 5, call: 6, body: bytes.Repeat([]byte("ab"), size)[:size]}
		var got message
		for rest := whole; ; {
			var piece message
			var err error
			piece, rest = rest.split()
			f, err := readFrame(bytes.NewReader(piece.encode(nil)), new(bytes.Buffer))
			if err != nil {
				t.Fatal(err)
			}
			if piece, err = readMessage(f); err != nil {
				t.Fatal(err)
			}
			if got, err = got.join(piece); err != nil {
				t.Fatal(err)
			}
			if !piece.more {
				break
			}
		}
		if got.id != 5 || got.call != 6 || !bytes.Equal(got.body, whole.body) {
			t.Fatalf("%d octets became %d", size, len(got.body))
		}
	})
	begun := message{kind: callFrame, id: 1, more: true, body: make([]byte, maxBody)}
	if _, err := begun.join(message{kind: callFrame, id: 1, body: []byte("x")}); !errors.Is(err, errTooMuch) {
		t.Errorf("a letter without end: %v", err)
	}
	if _, err := begun.join(message{kind: callFrame, id: 2}); !errors.Is(err, errMixed) {
		t.Errorf("two letters at once: %v", err)
	}
}

// TestRing compares the changes that streams read from the ring with those that were added.
func TestRing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := &ring{maxSize: 20_000}
		r.enable(now)
		record := func(n uint64) []byte {
			return binary.BigEndian.AppendUint64(appendRecord(nil, 99, 8), n)
		}
		type reader struct {
			place cursor
			has   uint64
		}
		var readers []reader
		at := now
		for range rapid.IntRange(0, 3000).Draw(t, "changes") {
			r.add(at, record(r.lastNumber()+1))
			switch rapid.IntRange(0, 200).Draw(t, "step") {
			case 0:
				at += 300
			case 1, 2, 3, 4:
				at++
			case 5, 6, 7:
				has := rapid.Uint64Range(0, r.lastNumber()).Draw(t, "has")
				p, missing := r.after(has, at)
				readers = append(readers, reader{p, max(has, missing)})
			case 8, 9, 10, 11:
				for i := range readers {
					one := &readers[i]
					for {
						next, behind, ok := r.read(one.place)
						if !ok {
							var missing uint64
							if one.place, missing = r.after(one.place.next-1, at); missing == 0 {
								t.Fatal("nothing is missing, and yet it has left the ring")
							}
							one.has = missing
							continue
						}
						if one.place = behind; len(next.records) == 0 {
							break
						}
						for n, b := next.first, next.records; len(b) > 0; n++ {
							_, body, rest, err := cutRecord(b)
							if err != nil || binary.BigEndian.Uint64(body) != n {
								t.Fatalf("change %d is %x, %v", n, body, err)
							}
							if n > one.has+1 {
								t.Fatalf("change %d follows %d", n, one.has)
							}
							one.has, b = max(one.has, n), rest
						}
					}
					if one.has != r.lastNumber() {
						t.Fatalf("read up to %d of %d", one.has, r.lastNumber())
					}
				}
			}
			if r.size > r.maxSize+2*blockSize {
				t.Fatalf("the ring takes %d octets", r.size)
			}
		}
	})
}

package conn

import (
	"math/rand/v2"
	"testing"
)

func TestRecordLayerGetsOneRecordAtATime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	s := &socket{reading: fromAhead, records: recordCursor{on: true}}
	for range 200 {
		lengths := []int{random.IntN(3), random.IntN(300), 16401, random.IntN(16401)}
		for _, n := range lengths {
			s.ahead.Put(append([]byte{23, 3, 3, byte(n >> 8), byte(n)}, make([]byte, n)...))
		}
		for _, n := range lengths {
			for left := recordHeader + n; left > 0; {
				room := 1 + random.IntN(1<<random.IntN(16))
				got, err := s.Read(make([]byte, room))
				if got != min(room, left) || err != nil {
					t.Fatalf("with room for %d octets and %d left of the record: %d, %v", room, left, got, err)
				}
				left -= got
			}
		}
	}
}

// A read of no octets would never end.
func FuzzRecordCursor(f *testing.F) {
	f.Add([]byte("\x17\x03\x03\x00\x00EHLO x.test\r\n"), uint8(2))
	f.Fuzz(func(t *testing.T, p []byte, size uint8) {
		whole, pieces := recordCursor{on: true}, recordCursor{on: true}
		for rest := p; len(rest) > 0; {
			n := pieces.advance(rest[:min(len(rest), int(size)+1)])
			if n == 0 {
				t.Fatal("no progress")
			}
			rest = rest[n:]
		}
		if whole.skip(p); whole != pieces {
			t.Errorf("%+v at once, %+v in pieces", whole, pieces)
		}
	})
}

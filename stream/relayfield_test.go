package stream

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/stream/mime"
)

// checkSecretFilter compares the filter, given pieces of a size, with a reader of whole headers.
func checkSecretFilter(t *testing.T, message []byte, size int) {
	var want, got []byte
	for at, field := range mime.Fields(message) {
		if bytes.HasPrefix(field, []byte("\r\n")) {
			want = append(want, message[at:]...)
			break
		}
		if name, _ := mime.SplitField(field); !bytes.EqualFold(name, []byte("X-Key")) {
			want = append(want, field...)
		}
	}
	f := newSecretFilter([]*policy.RelayClient{{}, {FieldName: "X-Key"}})
	for p := range slices.Chunk(message, size) {
		got = append(got, f.pass(p)...)
	}
	if got = append(got, f.flush()...); !bytes.Equal(got, want) {
		t.Fatalf("%q in pieces of %d: %q, want %q", message, size, got, want)
	}
}

// buildHeader returns a message with a part for each octet.
func buildHeader(choices []byte) (message []byte) {
	parts := []string{"X-Key: a\r\n", "\r\nx-key \t:", "X-Key2: b\r\n", "X-Key: c\r\n d: e\r\n", "\tf\r\n", "\r\n", "g", ":", strings.Repeat("h", 1100)}
	for _, c := range choices {
		message = append(message, parts[int(c)%len(parts)]...)
	}
	return message
}

func TestSecretFilter(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		choices := make([]byte, r.IntN(8))
		for i := range choices {
			choices[i] = byte(r.Uint32())
		}
		checkSecretFilter(t, buildHeader(choices), 1<<r.IntN(12))
	}
}

func FuzzSecretFilter(f *testing.F) {
	f.Add([]byte{2, 0, 4, 5, 0}, uint8(0))
	f.Fuzz(func(t *testing.T, choices []byte, size uint8) {
		checkSecretFilter(t, buildHeader(choices), int(size)+1)
	})
}

package smtptest

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
)

// freshSeed is the same for all tests of a process, so that one number repeats a test with several generators.
var freshSeed = rand.Uint64()

// Chance returns a generator that goroutines may share. Like package rapid, it takes its seed from RAPID_SEED, and a
// fresh one if that is 0 or not set. A test that fails prints the seed.
func Chance(t testing.TB) *rand.Rand {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "0"), 0, 64)
	if err != nil {
		t.Fatalf("RAPID_SEED: %v", err)
	}
	seed = cmp.Or(seed, freshSeed)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("RAPID_SEED=%d", seed)
		}
	})
	return rand.New(&lockedSource{source: rand.NewPCG(seed, 0)})
}

type lockedSource struct {
	mu     sync.Mutex // guards source
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}

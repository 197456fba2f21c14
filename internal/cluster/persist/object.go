package persist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"sluice/store"
	"sluice/store/seal"
)

// The number in a prefix is the version of its objects' format. Others are never read or deleted.
const (
	registersPrefix = "registers/1/"
	tablesPrefix    = "tables/1/"
)

const (
	// askTime is how long a store may take to list, to delete, or to save a change: 10 s.
	askTime = 10 * time.Second
	// moveTime is how long it may take to read or write a piece: 60 s. No person waits for that.
	moveTime = time.Minute
	// retryEvery is the pause after a store has failed to deliver what a new pod needs: 5 s.
	retryEvery = 5 * time.Second
	// pieceSize is about the size of the largest objects: 4 MiB, far below what a store can read.
	pieceSize = 4 << 20
	// longestLife is the longest life of a register: 36 days. An older object has nothing of use.
	longestLife = 36 * day

	day = 24 * time.Hour

	// sealPurpose is the purpose for seal.Keys.
	sealPurpose = "kept"
	// timeForm begins the names of objects, so that they sort by time.
	timeForm = "20060102T150405.000000"
)

// A Problem is something that is wrong now, and its remedy, each in sentences for people.
type Problem struct{ What, Remedy string }

// newName returns a name that no other pod makes. It sorts after latest, which may be empty, even
// if a clock is wrong.
func newName(prefix string, now time.Time, latest string) string {
	if last, ok := timeOf(prefix, latest); ok && !now.Truncate(time.Microsecond).After(last) {
		now = last.Add(time.Microsecond)
	}
	return fmt.Sprintf("%s%s-%08x", prefix, now.UTC().Format(timeForm), rand.Uint32())
}

// timeOf returns the time in a name. ok is false if the name is none of ours.
func timeOf(prefix, name string) (t time.Time, ok bool) {
	at, _, ok := strings.Cut(strings.TrimPrefix(name, prefix), "-")
	t, err := time.Parse(timeForm, at)
	return t, ok && err == nil
}

// sealObject returns the content of an object. It includes the name, so that a store cannot return
// one object for another.
func sealObject(keys seal.Keys, name string, plain []byte) []byte {
	return keys.Seal(sealPurpose, append([]byte(name+"\n"), plain...))
}

var errUnopened = errors.New("it is damaged, or sealed with a secret that is not listed")

// openObject returns what sealObject has sealed, or errUnopened.
func openObject(keys seal.Keys, name string, sealed []byte) ([]byte, error) {
	plain, opened := keys.Open(sealPurpose, sealed)
	plain, named := bytes.CutPrefix(plain, []byte(name+"\n"))
	if !opened || !named {
		return nil, errUnopened
	}
	return plain, nil
}

// listObjects returns the names of our objects in a store, the oldest first.
func listObjects(ctx context.Context, s store.Store, prefix string) (ours []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	names, err := s.List(ctx, prefix, "")
	for _, name := range names {
		if _, ok := timeOf(prefix, name); ok {
			ours = append(ours, name)
		}
	}
	return ours, err
}

func readObject(ctx context.Context, s store.Store, keys seal.Keys, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, moveTime)
	defer cancel()
	sealed, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return openObject(keys, name, sealed)
}

func deleteObject(ctx context.Context, s store.Store, name string) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return s.Delete(ctx, name)
}

// isClosed reports whether c is closed.
func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

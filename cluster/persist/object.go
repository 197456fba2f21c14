package persist

import (
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// The number in a prefix is the version of its objects' format. Others are never read or deleted.
const (
	registersPrefix = "registers/1/"
	tablesPrefix    = "tables/1/"
)

const (
	// askTime is how long a store may take to save a change: 10 s.
	askTime = 10 * time.Second
	// moveTime is how long it may take to write what was queued: 60 s. No person waits for that.
	moveTime = time.Minute
	// retryEvery is the pause after a store has failed to deliver what a new pod needs: 5 s.
	retryEvery = 5 * time.Second
	// pieceSize is about the size of the largest objects: 4 MiB, far below what a store can read.
	pieceSize = 4 << 20
	// longestLife is the longest life of a register: 36 days. An older object has nothing of use.
	longestLife = 36 * day

	day = 24 * time.Hour
)

// objectsIn returns the objects in some stores.
func objectsIn(keys seal.Keys, stores ...store.Store) sealed.Objects {
	return sealed.Objects{Stores: store.NewSet(stores...), Keys: keys}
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

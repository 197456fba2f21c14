package store

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"sync"
)

// checksums are the sums that S3 wants of an object.
type checksums struct {
	MD5    [md5.Size]byte
	SHA256 [sha256.Size]byte
}

type (
	sumsKey    struct{}
	sharedSums struct {
		data []byte
		sums func() checksums
	}
)

func computeSums(data []byte) checksums { return checksums{md5.Sum(data), sha256.Sum256(data)} }

// ShareSums returns a context in which the checksums of data are computed only once, for all stores that get it.
// They travel in the context so that they pass whatever wraps a store. data must never change afterwards.
func ShareSums(ctx context.Context, data []byte) context.Context {
	return context.WithValue(ctx, sumsKey{}, sharedSums{data, sync.OnceValue(func() checksums { return computeSums(data) })})
}

// findSums returns the sums of data.
func findSums(ctx context.Context, data []byte) checksums {
	if s, _ := ctx.Value(sumsKey{}).(sharedSums); len(data) > 0 && len(s.data) == len(data) && &s.data[0] == &data[0] {
		return s.sums()
	}
	return computeSums(data)
}

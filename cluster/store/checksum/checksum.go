// Package checksum has the sums that S3 wants of an object, computed once for all stores that get it. They travel
// in the context of the write, so that they pass whatever wraps a store.
package checksum

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"sync"
)

// Sums are the checksums of an object.
type Sums struct {
	MD5    [md5.Size]byte
	SHA256 [sha256.Size]byte
}

type (
	key    struct{}
	shared struct {
		data []byte
		sums func() Sums
	}
)

func compute(data []byte) Sums { return Sums{md5.Sum(data), sha256.Sum256(data)} }

// Share returns a context in which Of computes the sums of data only once. data must never change afterwards.
func Share(ctx context.Context, data []byte) context.Context {
	return context.WithValue(ctx, key{}, shared{data, sync.OnceValue(func() Sums { return compute(data) })})
}

// Of returns the sums of data.
func Of(ctx context.Context, data []byte) Sums {
	if s, _ := ctx.Value(key{}).(shared); len(data) > 0 && len(s.data) == len(data) && &s.data[0] == &data[0] {
		return s.sums()
	}
	return compute(data)
}

// Package deadline has contexts for look-ups, most of which end before anybody waits for their context.
package deadline

import "context"

// Ended is a context that has ended. With it the resolver answers only from its cache.
var Ended = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

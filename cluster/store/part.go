package store

import "context"

// A FirstGetter is a Store that can return the beginning of an object without reading the rest.
type FirstGetter interface {
	// GetFirst is Get for the first n octets, or for all if there are fewer. n is at least 1.
	GetFirst(ctx context.Context, name string, n int) ([]byte, error)
}

// A PageLister is a Store that can return a part of a list without reading the rest.
type PageLister interface {
	// ListPage is List for the first limit names. Fewer mean that no more follow. limit is at least 1.
	ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error)
}

// GetFirst returns the first n octets of an object in any store, as FirstGetter describes.
func GetFirst(ctx context.Context, s Store, name string, n int) ([]byte, error) {
	if s, ok := s.(FirstGetter); ok {
		return s.GetFirst(ctx, name, n)
	}
	data, err := s.Get(ctx, name)
	return data[:min(len(data), n)], err
}

// ListPage returns a page of the names in any store, as PageLister describes.
func ListPage(ctx context.Context, s Store, prefix, after string, limit int) ([]string, error) {
	if s, ok := s.(PageLister); ok {
		return s.ListPage(ctx, prefix, after, limit)
	}
	names, err := s.List(ctx, prefix, after)
	return names[:min(len(names), limit)], err
}

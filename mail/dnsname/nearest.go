package dnsname

import "strings"

// FindNearest returns what find has for a name, or else for the nearest name above it.
func FindNearest[T any](name string, find func(name string) (T, bool)) (value T, found bool) {
	for ; name != ""; _, name, _ = strings.Cut(name, ".") {
		value, found = find(name)
		if found {
			break
		}
	}
	return value, found
}

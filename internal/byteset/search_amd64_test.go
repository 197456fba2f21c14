//go:build !purego

package byteset

import "testing"

func TestWithoutAVX2(t *testing.T) {
	defer func(had bool) { hasAVX2 = had }(hasAVX2)
	hasAVX2 = false
	TestSearchesAgree(t)
	TestResults(t)
}

//go:build !purego

package mime

import "testing"

func TestDecodersWithoutAVX2(t *testing.T) {
	defer func(had bool) { hasAVX2 = had }(hasAVX2)
	hasAVX2 = false
	TestQPUsualLines(t)
	TestBase64Long(t)
}

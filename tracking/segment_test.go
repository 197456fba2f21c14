package tracking

import (
	"bytes"
	"testing"
)

// Pods of all versions must write the same objects, as a segment's name can follow from its content.
func TestGrownSegmentEqualsOneOfFullSize(t *testing.T) {
	fill := func(size int) segment {
		var p encoder
		p.begin(size, 1)
		for p.add(ordinary(p.count, noon)) {
		}
		return p.compact()
	}
	if got, want := fill(startSize), fill(segmentSize); !bytes.Equal(got.octets, want.octets) {
		t.Errorf("the segments differ; they have %d and %d outcomes", got.count, want.count)
	}
}

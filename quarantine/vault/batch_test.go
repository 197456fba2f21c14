package vault

import (
	"errors"
	"slices"
	"testing"
)

func TestBatchesHaveAllBeforeAnError(t *testing.T) {
	var sizes []int
	err := InBatches(func(yield func(Entry, error) bool) {
		for range batchSize + 3 {
			yield(Entry{}, nil)
		}
		yield(Entry{}, ErrDamaged)
	}, func(batch []Entry) { sizes = append(sizes, len(batch)) })
	if !errors.Is(err, ErrDamaged) || !slices.Equal(sizes, []int{batchSize, 3}) {
		t.Errorf("batches of %v; %v", sizes, err)
	}
}

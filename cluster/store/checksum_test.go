package store

import "testing"

func TestOnlyTheSameObjectSharesItsSums(t *testing.T) {
	data := []byte("one")
	ctx := ShareSums(t.Context(), data)
	for _, object := range [][]byte{data, data[:2], data[1:], []byte("two"), nil} {
		if findSums(ctx, object) != computeSums(object) || findSums(t.Context(), object) != computeSums(object) {
			t.Errorf("%q has the wrong sums", object)
		}
	}
	data[0] = 'x' // only to show that it is not read again
	if findSums(ctx, data) != computeSums([]byte("one")) {
		t.Error("the sums were computed twice")
	}
}

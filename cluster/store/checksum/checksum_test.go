package checksum

import "testing"

func TestOnlyTheSameObjectSharesItsSums(t *testing.T) {
	data := []byte("one")
	ctx := Share(t.Context(), data)
	for _, object := range [][]byte{data, data[:2], data[1:], []byte("two"), nil} {
		if Of(ctx, object) != compute(object) || Of(t.Context(), object) != compute(object) {
			t.Errorf("%q has the wrong sums", object)
		}
	}
	data[0] = 'x' // only to show that it is not read again
	if Of(ctx, data) != compute([]byte("one")) {
		t.Error("the sums were computed twice")
	}
}

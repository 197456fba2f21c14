package vault

import "iter"

// batchSize is how many entries a batcher passes on at a time: 16,384, some 10 MB.
const batchSize = 16 << 10

// A batcher collects entries, for work that is too slow for each alone and too large for all at once.
type batcher struct {
	take  func([]Entry)
	batch []Entry
}

func (b *batcher) add(e Entry) {
	b.batch = append(b.batch, e)
	if len(b.batch) == batchSize {
		b.flush()
	}
}

func (b *batcher) flush() {
	if len(b.batch) > 0 {
		b.take(b.batch)
		b.batch = b.batch[:0]
	}
}

// InBatches passes entries to take, some thousand at a time. take must not keep the slice. After an error it has got
// all entries before that.
func InBatches(entries iter.Seq2[Entry, error], take func([]Entry)) error {
	b := batcher{take: take}
	defer b.flush()
	for e, err := range entries {
		if err != nil {
			return err
		}
		b.add(e)
	}
	return nil
}

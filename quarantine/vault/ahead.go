package vault

import (
	"context"
	"iter"
)

// objectsAtOnce is how many entries an export reads at a time, how many pieces it verifies, and how many it reads
// ahead of its output: 16. An entry keeps up to 2 MiB until it is written, so all this takes some 64 MiB at most.
const objectsAtOnce = 16

// A readQueue has reads that run side by side, and returns their results in order. It can be left at any time.
type readQueue[T any] []chan func() (T, error)

func (q *readQueue[T]) start(v *Vault, read func() (T, error)) {
	result := make(chan func() (T, error), 1) // so that a late one can still exit
	*q = append(*q, result)
	v.spawn(func() {
		value, err := read()
		result <- func() (T, error) { return value, err }
	})
}

// next waits for the oldest read.
func (q *readQueue[T]) next() (T, error) {
	result := <-(*q)[0]
	*q = (*q)[1:]
	return result()
}

// readAhead yields what read returns for each item, in order, with so many reads under way. An error of items is
// yielded in its turn. The loop's body may take as long as it likes, as no read waits for it.
func readAhead[In, Out any](ctx context.Context, v *Vault, atOnce int, items iter.Seq2[In, error], read func(context.Context, In) (Out, error)) iter.Seq2[Out, error] {
	return func(yield func(Out, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var reading readQueue[Out]
		for item, err := range items {
			reading.start(v, func() (none Out, _ error) {
				if err != nil {
					return none, err
				}
				return read(ctx, item)
			})
			if len(reading) == atOnce && !yield(reading.next()) {
				return
			}
		}
		for len(reading) > 0 && yield(reading.next()) {
		}
	}
}

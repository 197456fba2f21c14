package settings

import "slices"

// judgesMail reports whether a policy depends on the records of a kind. None of these is secret.
func judgesMail(number byte) bool {
	if k := kindNumbered(number); k != nil {
		return k.is(applies | consulted)
	}
	return number == deedNumber || number == choiceNumber || slices.Contains(entryNumbers[:], number) || slices.Contains(groupNumbers[:], number)
}

// Excerpt returns the records from which another Book can make the same policy, in the format that pods send.
func (p People) Excerpt() []byte {
	var all batch
	for i := range shardCount {
		for owner, records := range p.memory.shard(i) {
			var kept packed
			for r, rest := records.next(); r.raw != nil; r, rest = rest.next() {
				if judgesMail(r.kind) {
					kept = append(kept, r.raw...)
				}
			}
			if len(kept) > 0 {
				all = all.add(owner, kept)
			}
		}
	}
	return all
}

// TakeExcerpt adds the result of Excerpt to the memory.
func (p People) TakeExcerpt(records []byte) error {
	err := batch(records).check()
	if err == nil {
		p.take(records)
	}
	return err
}

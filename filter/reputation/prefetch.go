package reputation

// A remoteMemory is a Memory whose look-ups may take a round trip, and that can make many in one.
type remoteMemory interface {
	IsRemote() bool
	ReputationEach(subjects [][]byte) [][3]float32
}

// prefetched is a Memory with the counts of some subjects.
type prefetched struct {
	Memory
	counts map[string][3]float32
}

func (p prefetched) Reputation(subject []byte) (good, bad, unknown float32) {
	if c, fetched := p.counts[string(subject)]; fetched {
		return c[0], c[1], c[2]
	}
	return p.Memory.Reputation(subject)
}

// prefetch returns a Memory that has read the counts of subjects at once. A Memory that is not remote is
// returned as it is.
func (m Module) prefetch(subjects []string) Memory {
	remote, is := m.Memory.(remoteMemory)
	if !is || len(subjects) < 2 || !remote.IsRemote() {
		return m.Memory
	}
	all := make([][]byte, len(subjects))
	for i, s := range subjects {
		all[i] = []byte(s)
	}
	p := prefetched{m.Memory, map[string][3]float32{}}
	for i, c := range remote.ReputationEach(all) {
		p.counts[subjects[i]] = c
	}
	return p
}

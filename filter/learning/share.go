package learning

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"sluice/cluster"
	"sluice/cluster/numbering"
)

// Pods are the other pods. *cluster.Peer implements it.
type Pods interface {
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Members() []cluster.Member // this one first
}

// A call begins with formatVersion, the mark of the key (8 octets) and a question. A pod with another
// version or key does not answer. An answer begins with formatVersion. Numbers are big-endian.
const learnCall = numbering.LearnCall

// Questions, with what follows them and what the answer has.
const (
	askChanges  = 1 // the number of a change -> that of the latest, and the heads of the examples since
	askExamples = 2 // IDs -> those examples
	askFind     = 3 // a query -> the example that fits best, if any
	askWaiting  = 4 // a position -> the next one, a flag for each of a batch (1: harmless), and the examples
	askFetch    = 5 // the name of a pod that stops, or has had a Lesson -> nothing, once its examples are fetched
)

// batch is the number of examples in one answer: 128, about half a megabyte.
const batch = 128

func (l *Learner) beginCall(question byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{formatVersion}, l.key.mark), question)
}

// ask returns the answer of one pod, or false if there is none.
func (l *Learner) ask(ctx context.Context, pod string, call []byte) ([]byte, bool) {
	for _, answer := range l.config.Pods.Call(ctx, learnCall, call, pod) {
		return bytes.CutPrefix(answer, []byte{formatVersion})
	}
	return nil, false
}

// answer answers a call of another pod.
func (l *Learner) answer(ctx context.Context, call []byte) []byte {
	call, ok := bytes.CutPrefix(call, l.beginCall(0)[:9])
	if !ok || len(call) == 0 || !l.settings.Load().On {
		return nil
	}
	question, body, b := call[0], call[1:], []byte{formatVersion}
	word := func(i int) uint64 { return binary.BigEndian.Uint64(body[8*i:]) }
	switch {
	case question == askChanges && len(body) == 8:
		return l.appendChanges(b, word(0))
	case question == askExamples && len(body) <= 8*batch:
		l.mu.Lock()
		defer l.mu.Unlock()
		for i := range len(body) / 8 {
			if e, ok := l.set.entries[word(i)]; ok {
				b = e.appendWhole(b)
			}
		}
		return b
	case question == askFind && len(body) == 32:
		if x := l.findHere(query{word(0), word(1), word(2), word(3)}); x != nil {
			b = x.appendWhole(b)
		}
		return b
	case question == askWaiting && len(body) == 8:
		return l.appendWaiting(b, word(0))
	case question == askFetch:
		l.fetchFrom(ctx, string(body))
		select {
		case l.offered <- struct{}{}:
		default:
		}
		return b
	}
	return nil
}

func (l *Learner) appendChanges(b []byte, since uint64) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mergeLocked(l.waiting.takeFresh())
	b = binary.BigEndian.AppendUint64(b, l.set.changes)
	for _, x := range l.set.listSince(since) {
		b = x.appendHead(b)
	}
	return b
}

// listOthers returns the pods that can be asked.
func (l *Learner) listOthers() []cluster.Member {
	if l.config.Pods == nil {
		return nil
	}
	return slices.DeleteFunc(l.config.Pods.Members()[1:], func(m cluster.Member) bool { return m.State == cluster.Unreachable })
}

// fetchFromAll asks one pod after the other, so that no example is fetched twice.
func (l *Learner) fetchFromAll(ctx context.Context) {
	others := l.listOthers()
	for _, m := range others {
		l.fetchFrom(ctx, m.Name)
	}
	l.fetching.Lock()
	defer l.fetching.Unlock()
	for name := range l.cursors {
		if !slices.ContainsFunc(others, func(m cluster.Member) bool { return m.Name == name }) {
			delete(l.cursors, name)
		}
	}
}

// fetchFrom merges the examples that a pod has and this one lacks. After a failure, the next call
// asks for the same changes again.
func (l *Learner) fetchFrom(ctx context.Context, pod string) {
	l.fetching.Lock()
	defer l.fetching.Unlock()
	answer, ok := l.ask(ctx, pod, binary.BigEndian.AppendUint64(l.beginCall(askChanges), l.cursors[pod]))
	if !ok || len(answer) < 8 {
		return
	}
	heads, err := parseExamples(answer[8:], false)
	if err != nil {
		return
	}
	l.mu.Lock()
	lacking := l.set.listLacking(heads)
	l.mu.Unlock()
	for some := range slices.Chunk(lacking, batch) {
		call := l.beginCall(askExamples)
		for _, x := range some {
			call = binary.BigEndian.AppendUint64(call, x.ID)
		}
		answer, ok := l.ask(ctx, pod, call)
		examples, err := parseExamples(answer, true)
		if !ok || err != nil {
			return
		}
		l.merge(examples)
	}
	l.cursors[pod] = binary.BigEndian.Uint64(answer)
}

// find returns the example of any pod that fits a query best, or nil.
func (l *Learner) find(ctx context.Context, q query) *example {
	best := l.findHere(q)
	if best != nil && q.rate(best) == bestFit || len(l.listOthers()) == 0 {
		return best
	}
	for _, answer := range l.config.Pods.Call(ctx, learnCall, q.append(l.beginCall(askFind))) {
		answer, ok := bytes.CutPrefix(answer, []byte{formatVersion})
		if found, err := parseExamples(answer, true); ok && err == nil && len(found) == 1 {
			best = q.choose(best, found[0])
			if best != nil && q.rate(best) == bestFit {
				break
			}
		}
	}
	return best
}

func (l *Learner) appendWaiting(b []byte, from uint64) []byte {
	list, before := l.waiting.listLatest(math.MaxInt)
	first := min(max(from, before)-before, uint64(len(list)))
	list = list[first:min(first+batch, uint64(len(list)))]
	b = binary.BigEndian.AppendUint64(b, before+first+uint64(len(list)))
	var flags [batch]byte
	l.mu.Lock()
	for i, w := range list {
		flags[i] = byte(btoi(w.harmless))
	}
	l.mu.Unlock()
	b = append(b, flags[:]...)
	for _, w := range list {
		b = w.appendWhole(b)
	}
	return b
}

// inheritWaiting takes over the latest messages of the process that this one replaces.
func (l *Learner) inheritWaiting(ctx context.Context) {
	for _, m := range l.listOthers() {
		for from, more := uint64(0), m.Address == ""; more; {
			answer, ok := l.ask(ctx, m.Name, binary.BigEndian.AppendUint64(l.beginCall(askWaiting), from))
			if !ok || len(answer) < 8+batch {
				break
			}
			examples, _ := parseExamples(answer[8+batch:], true) // none after an error
			for i, x := range examples[:min(len(examples), batch)] {
				l.waiting.inherit(x, answer[8+i] == 1)
			}
			from, more = binary.BigEndian.Uint64(answer), len(examples) == batch
		}
	}
}

// offerToAll has the other pods fetch what only this one has, and waits for them.
func (l *Learner) offerToAll(ctx context.Context) {
	l.mu.Lock()
	empty := len(l.set.entries) == 0
	l.mu.Unlock()
	if empty || len(l.listOthers()) == 0 {
		return
	}
	for range l.config.Pods.Call(ctx, learnCall, append(l.beginCall(askFetch), l.config.Pods.Members()[0].Name...)) {
	}
}

package learning

import (
	"bytes"
	"slices"
)

// ownFields has the beginnings of names with "X-" that senders' programs write.
var ownFields = [...]string{"x-mailer", "x-priority", "x-msmail", "x-mimeole"}

// listExtensions returns the features of the names with "X-" in the message's header.
func (m *storedMail) listExtensions(k *key) (all []uint16) {
	for _, f := range m.header {
		name := bytes.ToLower(f.Name)
		if bytes.HasPrefix(name, []byte("x-")) && !isAddedOnTheWay(name) && len(all) < mostFeatures[buildGroup] &&
			!slices.ContainsFunc(ownFields[:], func(own string) bool { return bytes.HasPrefix(name, []byte(own)) }) {
			all = append(all, k.index(hashFact(fieldName, name)))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// removeUnknownMarks takes the fields of filters that addedOnTheWay does not know out of the staged examples. No field
// of senders is in two thirds of a folder's mail, but a filter's is.
func (n *Lesson) removeUnknownMarks() {
	var examples [2]int
	having := map[uint16][2]int{}
	for id, e := range n.staged.entries {
		examples[btoi(e.Spam)]++
		for _, i := range n.notes[id].extensions {
			counts := having[i]
			counts[btoi(e.Spam)]++
			having[i] = counts
		}
	}
	isMark := func(i uint16) bool {
		return slices.ContainsFunc([]int{0, 1}, func(label int) bool {
			return examples[label] >= leastExamples && 3*having[i][label] >= 2*examples[label]
		})
	}
	for _, e := range n.staged.entries { // nobody shares them yet
		start, end := int(e.sizes[textGroup]), int(e.sizes[textGroup]+e.sizes[buildGroup])
		kept := len(slices.DeleteFunc(e.list[start:end], isMark))
		e.list, e.sizes[buildGroup] = slices.Delete(e.list, start+kept, end), uint16(kept)
	}
}

package config

import "slices"

// ListPresetScores returns the scores that DNSLists[i] has only from its preset.
func (l *File) ListPresetScores(i int) (scores []float64) {
	list, path := &l.DNSLists[i], itemPath("dns_lists", i)
	var written []float64
	for key, byAnswer := range map[string]map[string]float64{"codes": list.Codes, "bits": list.Bits} {
		for answer, score := range byAnswer {
			scores = append(scores, score)
			if l.isSet(path + "." + key + "[" + answer + "]") {
				written = append(written, score)
			}
		}
	}
	slices.Sort(scores)
	return slices.DeleteFunc(slices.Compact(scores), func(score float64) bool { return slices.Contains(written, score) })
}

package config

import (
	"slices"
	"testing"
)

func TestWrittenScoresAreNotThePresets(t *testing.T) {
	for written, want := range map[string][]float64{
		"preset: surbl":                           {3, 6, 8},
		"preset: surbl, score: 8":                 nil,
		"preset: uribl, bits: {2: 6}":             {1},
		`preset: dnswl, codes: {"127.0.*.3": -9}`: {-3, -1},
		"name: a, zone: a.test, bits: {2: 6}":     nil,
	} {
		l := loadText(t, smallFile+"dns_lists: [{"+written+"}]\n")
		if got := l.ListPresetScores(0); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", written, got, want)
		}
	}
}

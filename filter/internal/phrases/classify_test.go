package phrases

import (
	"testing"
	"unicode"
)

// The characters that classify knows without Unicode's tables must have the class that the tables give.
func TestClassifyAgreesWithUnicode(t *testing.T) {
	for c := rune(0x80); c < 0x3040; c++ {
		want := between
		switch {
		case c == '€' || c == '£':
			want = single
		case unicode.IsLetter(c):
			want = letter
		case unicode.In(c, unicode.Cf, unicode.Mn):
			want = ignored
		}
		if _, got := classify(c); got != want {
			t.Errorf("%U: class %d, want %d", c, got, want)
		}
	}
}

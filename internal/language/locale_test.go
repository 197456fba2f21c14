package language

import (
	"strings"
	"testing"
	"time"
)

func TestLocales(t *testing.T) {
	day := time.Date(2026, time.December, 26, 0, 0, 0, 0, time.UTC)
	want := map[string]string{ // two numbers, a day, and the plural forms of 0, 1, 2, 12 and 22
		"en": "1,234,567 -123.5 Saturday December other one other other other",
		"de": "1.234.567 -123,5 Samstag Dezember other one other other other",
		"es": "1.234.567 -123,5 sábado diciembre other one other other other",
		"fr": "1\u202f234\u202f567 -123,5 samedi décembre one one other other other",
		"it": "1.234.567 -123,5 sabato dicembre other one other other other",
		"nl": "1.234.567 -123,5 zaterdag december other one other other other",
		"pl": "1\u00a0234\u00a0567 -123,5 sobota grudnia many one few many few",
		"pt": "1.234.567 -123,5 sábado dezembro one one other other other",
		"ja": "1,234,567 -123.5 土曜日 12月 other other other other other",
	}
	for _, l := range All {
		words := []string{l.Number(1234567), l.Decimal(-123.46), l.Weekday(day), l.month(day)}
		for _, n := range []int{0, 1, 2, 12, 22} {
			words = append(words, l.locale.plural(n))
		}
		if got := strings.Join(words, " "); got != want[l.Code] {
			t.Errorf("%s: got %q, want %q", l.Code, got, want[l.Code])
		}
	}
}

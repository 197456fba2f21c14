package lab

import "testing"

func TestParseSize(t *testing.T) {
	for in, want := range map[string]int{"2000": 2000, "2k": 2000, "50kB": 50e3, " 1M ": 1e6, "1gi": 1 << 30, "2ki": 2048,
		"0": 0, "-1": 0, "": 0, "k": 0, "1.5k": 0, "99999999g": 0} {
		got, err := ParseSize(in)
		if got != want || (err == nil) != (want > 0) {
			t.Errorf("ParseSize(%q) = %d, %v; want %d", in, got, err, want)
		}
	}
}

func TestParseMix(t *testing.T) {
	m, err := ParseMix("2k:3,1m:1")
	if err != nil {
		t.Fatal(err)
	}
	for u, want := range map[float64]int{0: 2e3, 0.74: 2e3, 0.76: 1e6, 0.9999999: 1e6} {
		if got := m.Pick(u); got != want {
			t.Errorf("Pick(%v) = %d, want %d", u, got, want)
		}
	}
	for _, bad := range []string{"", "2k:0", "2k:-1", "2k:x", "2k:NaN", "x:1"} {
		if _, err := ParseMix(bad); err == nil {
			t.Errorf("no error for mix %q", bad)
		}
	}
}

package background

import (
	"fmt"
	"slices"
	"testing"
)

func TestOnlyCountsOfRealMailShip(t *testing.T) {
	const common, ofTwo, ofOne, written = 1, 2, 3, 4 // facts
	var public []Mail
	for i := range 400 {
		public = append(public, Mail{Text: "your parcel", Sender: fmt.Sprint(i / 4), Facts: [2][]uint64{{common}}})
		if i < 8 {
			public[i].Facts[0] = append(public[i].Facts[0], ofTwo)
		}
		if i < 4 {
			public[i].Facts[0] = append(public[i].Facts[0], ofOne)
			public[i].Text += " zzzzzzzz"
		}
	}
	texts := []Mail{{Text: "only a text"}, {Text: "a message", Facts: [2][]uint64{{written}}}}
	file, err := Make(texts, public)
	if again, _ := Make(texts, public); err != nil || again != file || len(file) != len(File) {
		t.Fatalf("%d octets, the same again: %t; %v", len(file), again == file, err)
	}
	having := map[uint64]int{}
	err = Read(file, func(f Features, whole bool) {
		for _, feature := range slices.Concat(f[:]...) {
			having[feature]++
		}
		if whole != slices.Contains(f[1], written) {
			t.Errorf("%v is whole: %t", f, whole)
		}
	})
	const zzzz, your = 0x7a7a7a7a, 0x796f7572
	if err != nil || having[written] != 1 || having[common] == 0 || having[your] != having[common] || having[ofTwo]+having[ofOne]+having[zzzz] > 0 {
		t.Errorf("%v: %v", err, having)
	}
}

func TestDamagedFileIsRefused(t *testing.T) {
	for _, file := range []string{"", "SLUICEB\x02" + File[len(Magic):], File[:1000]} {
		if Read(file, func(Features, bool) {}) == nil {
			t.Errorf("%.10q, of %d octets, is read", file, len(file))
		}
	}
}

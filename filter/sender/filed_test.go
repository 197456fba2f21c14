package sender

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
)

// A flakyMemory fails every nth call, as a Redis that is too slow.
type flakyMemory struct {
	Memory
	nth, calls int
}

func (m *flakyMemory) fails() bool { m.calls++; return m.calls%m.nth == 0 }

func (m *flakyMemory) SetLabel(subject []byte, value byte) {
	if !m.fails() {
		m.Memory.SetLabel(subject, value)
	}
}

func (m *flakyMemory) Labels(subjects ...[]byte) ([]byte, []time.Duration) {
	if m.fails() {
		return make([]byte, len(subjects)), slices.Repeat([]time.Duration{-1}, len(subjects))
	}
	return m.Memory.Labels(subjects...)
}

func TestFileLosesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sound := &Known{Memory: cluster.New(cluster.Config{})}
		flaky := &flakyMemory{Memory: sound.Memory, nth: 3}
		k := &Known{Memory: flaky}
		var names []string
		for i := range 250 {
			names = append(names, fmt.Sprintf("firm%d.test", i))
		}
		countKnown := func() int {
			return len(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !sound.Is("y.test", name) }))
		}
		if n, err := k.File(t.Context(), "y.test", names[:200]); n != 200 || err != nil || countKnown() != 200 {
			t.Errorf("File: %d, %v; %d are known", n, err, countKnown())
		}
		if n, err := k.Unfile(t.Context(), "y.test", names); n != 200 || err != nil || countKnown() != 0 {
			t.Errorf("Unfile: %d, %v; %d are known", n, err, countKnown())
		}
		flaky.nth = 1
		if n, err := k.Unfile(t.Context(), "y.test", names); n != 0 || err == nil {
			t.Errorf("without any answer: %d, %v", n, err)
		}
	})
}

func TestFoldersOfOneTenantPushOutNothing(t *testing.T) {
	k := &Known{Memory: cluster.New(cluster.Config{Memory: 128 << 20})}
	listNames := func(prefix string, n int) (names []string) {
		for i := range n {
			names = append(names, fmt.Sprint(prefix, i, ".test"))
		}
		return names
	}
	old := listNames("met", 1000)
	for _, name := range old {
		k.keep(name, metBy("school"), met)
	}
	filed := 0
	for folder := range 30 {
		n, err := k.File(t.Context(), "firm", listNames(fmt.Sprint(folder, "-"), 15_050))
		if filed += n; (err == ErrShare) != (folder > 0) {
			t.Errorf("folder %d: %d, %v", folder, n, err)
		}
	}
	if filed != shareLabels*sendersOfLabel {
		t.Errorf("%d were filed", filed)
	}
	if n, err := k.File(t.Context(), "firm", listNames("0-", 15_050)); n != 15_050 || err != nil {
		t.Errorf("the first folder again: %d, %v", n, err)
	}
	if n, err := k.File(t.Context(), "school", listNames("0-", 10)); n != 10 || err != nil {
		t.Errorf("another tenant: %d, %v", n, err)
	}
	for _, name := range old {
		if k.lookUp("school", Sender{Name: name}, nil).isNew {
			t.Fatalf("%s is new again", name)
		}
	}
}

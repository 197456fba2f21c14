package folder

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fill returns a Folder with so many objects in box/.
func fill(t *testing.T, n int) *Folder {
	f := &Folder{Root: t.TempDir()}
	for i := range n {
		place(t, f, fmt.Sprintf("box/%05d", i))
	}
	if w := openWatcher(); w == nil {
		t.Skip("no inotify")
	} else if _, ok := w.add(f.Root); !ok {
		t.Skip("no local file system")
	}
	return f
}

// place is Put by another process, without the time that a sync takes.
func place(t *testing.T, f *Folder, name string) {
	draft := f.locate(".draft")
	if os.MkdirAll(filepath.Dir(f.locate(name)), 0o700) != nil || os.WriteFile(draft, nil, 0o600) != nil || os.Rename(draft, f.locate(name)) != nil {
		t.Fatal("cannot write", name)
	}
}

func TestListOfOneEntryCostsTheSameInAnyFolder(t *testing.T) {
	var allocations []float64
	for _, n := range []int{200, 2000} {
		f := fill(t, n)
		allocations = append(allocations, testing.AllocsPerRun(10, func() {
			place(t, f, "box/00100.claim")
			if names, err := f.ListPage("box/00100", "", 1000); len(names) != 2 {
				t.Fatal(names, err)
			}
		}))
	}
	if allocations[1] > allocations[0]+10 {
		t.Errorf("allocations with 200 and with 2,000 objects: %v", allocations)
	}
}

func TestListsSeeWhatOthersChange(t *testing.T) {
	f, random := fill(t, 200), rand.New(rand.NewPCG(3, 4))
	pick := func() string { return fmt.Sprintf("box/%05d", random.IntN(300)) }
	rare := []func(){
		func() { _ = os.WriteFile(f.locate(pick()+".copied"), nil, 0o600) },
		func() { place(t, f, "box/below/a") },
		func() { _ = os.RemoveAll(f.locate("box/below")) },
		func() { // a backup is put back
			_ = os.Rename(f.Root, filepath.Join(t.TempDir(), "old"))
			_ = os.Rename(fill(t, 100).Root, f.Root)
		},
		func() { // more than the kernel queues
			place(t, f, "box/a")
			for range 5000 {
				_, _ = os.Rename(f.locate("box/a"), f.locate("box/b")), os.Rename(f.locate("box/b"), f.locate("box/a"))
			}
			place(t, f, "box/00000.late")
		},
	}
	indexed := 0
	for step := range 600 {
		switch {
		case step%100 == 50:
			rare[step/100%len(rare)]()
		case step%2 == 0:
			place(t, f, pick())
		default:
			_ = os.Remove(f.locate(pick()))
		}
		prefix, after, limit := pick()[:random.IntN(9)], pick()[:random.IntN(10)], []int{1, 7, math.MaxInt}[random.IntN(3)]
		if step%100 == 50 {
			prefix, after, limit = "box/", "", math.MaxInt
		}
		var want []string
		_ = filepath.WalkDir(f.Root, func(path string, d os.DirEntry, _ error) error {
			if name := strings.TrimPrefix(path, f.Root+"/"); !d.IsDir() && strings.HasPrefix(name, prefix) && name > after {
				want = append(want, name)
			}
			return nil
		})
		slices.Sort(want)
		if got, err := f.ListPage(prefix, after, limit); err != nil || !slices.Equal(got, want[:min(limit, len(want))]) {
			t.Fatalf("step %d, %q after %q: %d names, want %d; %v", step, prefix, after, len(got), len(want), err)
		}
		indexed += len(f.indexes.byPath)
	}
	if indexed < 300 {
		t.Errorf("only %d lists had an index", indexed)
	}
}

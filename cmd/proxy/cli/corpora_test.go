package cli

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/policy"
	"sluice/test/clitest"
)

// heapGrowth is how many octets the heap may grow during the test, garbage
// included: 128 MiB, what decoders and held containers of one message may take
// (unpack.Limits). It was seen to grow by 13 MiB.
const heapGrowth = 128 << 20

// cutsOfEach is how many random cuts of each message are tried as well.
const cutsOfEach = 2

// TestCorporaScan scans every message of the corpora like sluice scan: no module
// fails, memory is bounded, and the findings do not depend on how the content
// is cut.
func TestCorporaScan(t *testing.T) {
	clitest.NeedCorpora(t)
	s := corporaScanner(t)
	random := rand.New(rand.NewPCG(3, 1))            // the same each time
	defer debug.SetGCPercent(debug.SetGCPercent(20)) // else most of what is in use is garbage
	var before, now runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	most, largest := uint64(0), ""
	clitest.Corpora(t, func(m clitest.CorpusMessage) {
		whole := s.Scan(m.Name, m.Content)
		for _, f := range whole.Findings {
			if strings.HasSuffix(f.Rule, ".failed") {
				t.Errorf("%s: %v", m.Name, f)
			}
		}
		parts := partLines(whole.Parts)
		findings := scanInPieces(s, m.Content, nil)
		for range cutsOfEach {
			sizes := filtertest.RandomSizes(random, len(m.Content))
			if got := scanInPieces(s, m.Content, sizes); !slices.Equal(got, findings) {
				t.Errorf("%s: cuts show:\n%v\nwhole:\n%v", m.Name, got, findings)
			}
			again, _ := s.Parts.Take()
			if got := partLines(again); !slices.Equal(got, parts) {
				t.Errorf("%s: cuts show in the parts:\n%s\nwhole:\n%s", m.Name, strings.Join(got, "\n"), strings.Join(parts, "\n"))
			}
		}
		runtime.ReadMemStats(&now)
		if now.HeapAlloc > most {
			most, largest = now.HeapAlloc, m.Name
		}
	})
	if most > before.HeapAlloc+heapGrowth {
		t.Errorf("%d MiB in use behind %s, %d MiB before", most>>20, largest, before.HeapAlloc>>20)
	}
	t.Logf("at most %d MiB in use, behind %s", most>>20, largest)
}

// corporaScanner returns a scanner like that of sluice scan.
func corporaScanner(t *testing.T) *scan.Scanner {
	t.Helper()
	conf := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(scanConfig)})
	s := &scan.Scanner{Ctx: context.Background(), Policy: conf.Policy}
	if _, err := buildScanner(s, conf, assemble.Shared{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// scanInPieces runs the chain over content in pieces of these sizes. The last piece has the rest.
func scanInPieces(s *scan.Scanner, content []byte, sizes []int) []policy.Finding {
	visit := s.Visit(s.Ctx)
	defer visit.Close()
	run := visit.Begin(s.Ctx, filter.Envelope{ID: "scan", From: s.From, Size: -1})
	defer run.Close()
	run.Open(nil)
	content = s.Setup.AsDelivered(content)
	for len(content) > 0 {
		n := len(content)
		if len(sizes) > 0 {
			n, sizes = min(sizes[0], n), sizes[1:]
		}
		run.Write(content[:n])
		content = content[n:]
	}
	return run.Finish(s.Ctx)
}

// partLines is all that is known of parts, a line each.
func partLines(parts []*filter.Part) (lines []string) {
	for _, p := range parts {
		lines = append(lines, fmt.Sprintf("%s %v %q %q %q %v %v %d %x", p.Path, p.Kind, p.Names, p.Declared, p.Types, p.Encrypted, p.Doubtful, p.Size, p.SHA256[:8]))
	}
	return lines
}

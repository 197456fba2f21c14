package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/mail/mailfile"
	"sluice/test/clitest"
)

// BenchmarkBanned scans the real mail in the folder SLUICE_SPAMASSASSIN with all modules, without entries and with the most
// that a level can have. The two take turns and count CPU time, so that other work on the machine hits both alike.
func BenchmarkBanned(b *testing.B) {
	folder := os.Getenv("SLUICE_SPAMASSASSIN")
	if folder == "" {
		b.Skip("SLUICE_SPAMASSASSIN is not set")
	}
	var mail [][]byte
	r := mailfile.Reader{Limit: 100 << 20}
	if err := r.Read([]string{folder}, func(_ string, content []byte) { mail = append(mail, slices.Clone(content)) }); len(mail) == 0 {
		b.Fatal("no mail: ", err)
	}
	var words, links []string
	common := strings.Fields("the your new free click bank account gift money urgent order please now this we")
	for i := range 1000 { // many begin with a word that most mail has
		words = append(words, fmt.Sprintf("%s phrase%d", common[i%len(common)], i))
	}
	for i := range 10_000 {
		links = append(links, fmt.Sprintf("site%d.test", i))
	}
	var scanners [2]*scan.Scanner
	for i, settings := range []string{"", fmt.Sprintf("banned: {words: [%s], links: [%s]}\n", strings.Join(words, ", "), strings.Join(links, ", "))} {
		conf, found := clitest.LoadOwnPolicy(settings)
		scanners[i] = &scan.Scanner{Ctx: context.Background(), Policy: conf.Policy}
		if _, err := buildScanner(scanners[i], conf, assemble.Shared{}); err != nil {
			b.Fatal(err, found)
		}
		defer scanners[i].Close()
	}
	var spent [2]time.Duration
	for b.Loop() {
		for at := range mail {
			for i, s := range scanners {
				before := readCPUTime(b)
				scanInPieces(s, mail[(at+i*len(mail)/2)%len(mail)], nil) // not the message that is in the caches
				spent[i] += readCPUTime(b) - before
			}
		}
	}
	b.ReportMetric(float64(spent[0].Microseconds())/float64(b.N*len(mail)), "µs/message")
	b.ReportMetric(100*float64(spent[1]-spent[0])/float64(spent[0]), "%-added")
}

func readCPUTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

package vault

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"
)

var safeID = regexp.MustCompile(`^[a-z][a-z0-9_-]{1,89}$`)

// checkID verifies that an id which is accepted names one entry of its shelf, and nothing else.
func checkID(t *testing.T, id string) (accepted bool) {
	n, err := parseID(id)
	if err != nil {
		return false
	}
	rebuilt := fmt.Sprintf("%s%s/%s/%s-%s-%d", n.shelf.dayPrefix(formatDay(n.time)), n.tenant, n.box, n.time.Format("150405"), n.message, n.cardSize)
	if n.id() != id || n.path != rebuilt || !safeID.MatchString(id) || !validNext.MatchString(n.rank()) {
		t.Errorf("%q is accepted as %+v", id, n)
	}
	return true
}

const sampleID = "waiting_20261217_0123456789abcdef_fedcba9876543210_235959-0123456789abcdef01234567-1234567"

func TestNamesHaveOneSpelling(t *testing.T) {
	random, accepted := rand.New(rand.NewPCG(1, 2)), 0
	parts := []string{"", "0", "9", "a", "A", "g", "_", "-", ".", "/", "../", "+", "\x00", "\n", "٣", ".gone-20261217T000000"}
	for range 20_000 {
		at := random.IntN(len(sampleID) + 1)
		if checkID(t, sampleID[:at]+parts[random.IntN(len(parts))]+sampleID[min(at+random.IntN(3), len(sampleID)):]) {
			accepted++
		}
	}
	if !checkID(t, sampleID) || accepted < 500 || accepted > 5000 {
		t.Errorf("%d changed ids are accepted", accepted)
	}
}

func FuzzName(f *testing.F) {
	f.Add(sampleID)
	f.Add(strings.ReplaceAll(sampleID, "_", "/") + ".claim-20261217T000000-X1")
	f.Fuzz(func(t *testing.T, id string) {
		checkID(t, id)
		_, suffix, _ := strings.Cut(id, ".")
		if m := parseMark(listed{}, suffix); m.time.IsZero() && m.isLiveClaim(time.Unix(0, 0)) {
			t.Errorf("%q is a claim that never ends", suffix)
		}
	})
}

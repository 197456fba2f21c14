package links

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

// Each of these quotes may begin a string, and none ends one.
func TestEscapedQuotesTakeLinearTime(t *testing.T) {
	smtptest.LimitCPU(t)
	links, _ := drive{html: true}.run(t, "<script>"+strings.Repeat(`\'`, 900_000)+"</script><a href=http://a.test/>")
	if len(links) != 1 {
		t.Errorf("%v", links)
	}
}

func TestScriptIsNotCopiedForEachCodedAddress(t *testing.T) {
	script := []byte(strings.Repeat("aHR0c ", 20_000))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	new(page).codedAddresses(script)
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 100*uint64(len(script)) {
		t.Errorf("%d octets were allocated", n)
	}
}

func TestLongBaseEndsAtALimit(t *testing.T) {
	for size, want := range map[int]bool{1000: false, 30_000: true} {
		page := `<base href="http://a.test/` + strings.Repeat("a", size) + `/"><img srcset="` + strings.Repeat("b, ", 3000) + `">`
		links, findings := drive{html: true}.run(t, page+"<a href=http://c.test/>")
		limited := slices.ContainsFunc(findings, func(f policy.Finding) bool { return f.Rule == "limit.links" })
		if limited != want || len(links) != 3 {
			t.Errorf("a base of %d octets: %d links, %v", size, len(links), findings)
		}
	}
}

// Each "to" names the same frame of an animation.
func TestRepeatedLastFramesTakeLinearTime(t *testing.T) {
	smtptest.LimitCPU(t)
	frame := strings.Repeat("to,", 300_000) + "to{" + strings.Repeat("opacity:1;", 100_000) + "}"
	links, _ := drive{html: true}.run(t, "<style>@keyframes a{"+frame+"}</style><a href=http://a.test/>")
	if len(links) != 1 {
		t.Errorf("%v", links)
	}
}

// The time for Punycode grows with the square of a label's length. The library refuses long ones, also in its loose form.
func TestVeryLongLabelIsNotEncoded(t *testing.T) {
	for letters, want := range map[int]bool{64: true, 1300: false} {
		var c canon
		if got := c.parse([]byte("http://" + strings.Repeat("中", letters) + ".test/")); got != want {
			t.Errorf("%d letters: %.80q", letters, c.out)
		}
	}
}

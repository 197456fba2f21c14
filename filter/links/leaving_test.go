package links

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// checkScript checks that the code which is kept is bounded, and has no more letters than the script.
func checkScript(t *testing.T, script []byte) {
	var d departure
	if d.addScript(script); len(d.code) > 2*mostCode || d.letters > min(len(script), littleCode+1) {
		t.Errorf("%.80q: %d octets with %d letters", script, len(d.code), d.letters)
	}
}

func TestBrokenScripts(t *testing.T) {
	parts := strings.Split("'|\"|`|\\|/|*|\n| |+|[|]|7|location|=|%u", "|")
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var script []byte
		for range random.IntN(1 << random.IntN(16)) {
			script = append(script, parts[random.IntN(len(parts))]...)
		}
		checkScript(t, script)
	}
}

func FuzzDeparture(f *testing.F) {
	f.Add([]byte(`/* a */ top["loc"+'ation'] = "\x68ttps://a.test/" // b`))
	f.Fuzz(func(t *testing.T, script []byte) {
		smtptest.LimitCPU(t)
		checkScript(t, script)
	})
}

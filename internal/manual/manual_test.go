package manual

import "testing"

func TestReferencesSayWhereThePageIs(t *testing.T) {
	const foreign = " https://example.test/docs/a.md"
	for isInstalled, want := range map[bool]string{
		true:  "See /usr/share/doc/sluice/docs/install.md#add-a-store.",
		false: "See docs/install.md#add-a-store in Sluice's release archive.",
	} {
		if got := rewriteReferences("See docs/install.md#add-a-store."+foreign, isInstalled); got != want+foreign {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

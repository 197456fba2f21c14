package manual

import (
	"slices"
	"testing"
	"testing/fstest"
)

var files = fstest.MapFS{
	"README.md":                {},
	"bench/README.md":          {},
	"docs/README.md":           {},
	"docs/install.md":          {Data: []byte("# Install\n\n## Add a `store`\n")},
	"docs/pictures/a.png":      {},
	"docs/servers/exchange.md": {Data: []byte("# Exchange\n")},
}

func TestEachFileHasOnePath(t *testing.T) {
	for path, want := range map[string]string{
		"/manual":                "docs/README.md",
		"/manual/README":         "README.md",
		"/manual/bench/README":   "bench/README.md",
		"/manual/install":        "docs/install.md",
		"/manual/pictures/a.png": "docs/pictures/a.png",
		"/manual/install.md":     "",
		"/manual/docs/install":   "",
		"/manual/pictures":       "",
		"/manual/../README":      "",
	} {
		if got := FindFile(files, path); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

func TestCitationsBecomeLinksHoweverTheyWereLocated(t *testing.T) {
	const text = "See docs/install.md#add-a-store (docs/servers/exchange.md)."
	want := []Part{
		{Text: "See "}, {"“Add a store” in the manual", "/manual/install#add-a-store"},
		{Text: " ("}, {"“Exchange” in the manual", "/manual/servers/exchange"}, {Text: ")."},
	}
	for _, located := range []string{text, rewriteReferences(text, true), rewriteReferences(text, false)} {
		if got := SplitCitations(files, located); !slices.Equal(got, want) {
			t.Errorf("%s: %q", located, got)
		}
	}
	for _, other := range []string{"See docs/gone.md.", "See docs/install.md#gone.", "See https://example.test/docs/install.md."} {
		if got := SplitCitations(files, other); !slices.Equal(got, []Part{{Text: other}}) {
			t.Errorf("%s: %q", other, got)
		}
	}
}

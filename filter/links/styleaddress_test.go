package links

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"testing"
)

// TestFindStyleAddress compares the search with a regular expression for the same syntax.
func TestFindStyleAddress(t *testing.T) {
	syntax := regexp.MustCompile(`(?i)url\(([^)]*)|@import[ \t\r\n\f]*(?:"([^"]*)"|'([^']*)')`)
	tokens := []string{"url", "URL(", "(", ")", "@", "@Import", " ", "\n", `"`, "'", "a.test/x", "é"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var sheet []byte
		for range random.IntN(12) {
			sheet = append(sheet, tokens[random.IntN(len(tokens))]...)
		}
		url, rest, found := findStyleAddress(sheet)
		match := syntax.FindSubmatch(sheet)
		if found != (match != nil) {
			t.Fatalf("%q: found is %v", sheet, found)
		}
		if found && (!bytes.Equal(url, bytes.Join(match[1:], nil)) || !bytes.Equal(rest, sheet[syntax.FindIndex(sheet)[1]:])) {
			t.Fatalf("%q: got %q and then %q, want %q", sheet, url, rest, match[1:])
		}
	}
}

package addrlist

import (
	"regexp"
	"strings"

	"sluice/internal/textfile"
)

// unspaced are the scripts whose words run into an address without a blank.
const unspaced = `\p{Han}\p{Hiragana}\p{Katakana}\p{Hangul}\p{Thai}ー`

// Where such words begin or end beside an address in Latin letters.
var (
	beforeAddress = regexp.MustCompile(`([` + unspaced + `]\.?)([A-Za-z0-9][-A-Za-z0-9._+=']*@)`)
	afterAddress  = regexp.MustCompile(`(@[-A-Za-z0-9.]+\.[A-Za-z]{2,})(\.?[` + unspaced + `])`)
)

// Find returns every address in a text such as a sentence or a bounce, each once, in the order of the text and
// in the form of policy.NormalEntry. Unlike Read it knows no comments, names or columns.
func Find(text string) []string {
	var all []string
	seen := map[string]bool{}
	for _, line := range textfile.Lines(text) {
		line = Fold(line)
		if !strings.Contains(line, "@") {
			continue
		}
		line = beforeAddress.ReplaceAllString(afterAddress.ReplaceAllString(line, "$1 $2"), "$1 $2")
		line = strings.NewReplacer(" #", " ", "\t#", " ", ">#", "> ", "...", " ", "…", " ", "->", " ").Replace(" " + line)
		for _, t := range splitWords(line) {
			if local, domain, ok := strings.Cut(t.text, "@"); ok && t.kind == 0 { // "ann@y.test:550", "ann@y.test's"
				if end := strings.IndexAny(domain, ":'/?!=&*\\"); end > 0 {
					t = classify(token{text: local + "@" + domain[:end]})
				}
			}
			if t.kind == Address && !seen[t.entry] {
				seen[t.entry] = true
				all = append(all, t.entry)
			}
		}
	}
	return all
}

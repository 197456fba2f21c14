package traits

import "strings"

// manyConsonants is the shortest series of consonants that names hardly have: 6.
const manyConsonants = 6

// IsRandom reports whether a domain in lower case looks like random letters. An A-label is a code, and
// does not.
func IsRandom(domain string) bool {
	return !strings.Contains(domain, "xn--") && (hasManyConsonants(domain) || hasOddPairs(domain))
}

func isConsonant(c byte) bool {
	return c >= 'a' && c <= 'z' && strings.IndexByte("aeiouy", c) < 0
}

// hasManyConsonants reports whether a label has manyConsonants in a row. H, s and the f of pf do not
// count, as German joins many consonants with them.
func hasManyConsonants(domain string) bool {
	n := 0
	for i, c := range []byte(domain) {
		switch {
		case c == 'h', c == 's', c == 'f' && i > 0 && domain[i-1] == 'p':
		case !isConsonant(c):
			n = 0
		default:
			n++
			if n == manyConsonants {
				return true
			}
		}
	}
	return false
}

// hasOddPairs reports whether a label of six or more characters has j, q, v or x next to a consonant three
// times. Words have that once or twice, and shorter labels are abbreviations.
func hasOddPairs(domain string) bool {
	isRare := func(c byte) bool { return c == 'j' || c == 'q' || c == 'v' || c == 'x' }
	for label := range strings.SplitSeq(domain, ".") {
		pairs := 0
		for i := 1; i < len(label); i++ {
			if a, b := label[i-1], label[i]; (isRare(a) || isRare(b)) && isConsonant(a) && isConsonant(b) {
				pairs++
			}
		}
		if pairs >= 3 && len(label) >= 6 {
			return true
		}
	}
	return false
}

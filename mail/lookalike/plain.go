package lookalike

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// remark matches what directories add to a name: (Sales), "Bob", | Acme, - CFO.
	remark = regexp.MustCompile(`\([^)]*\)|\[[^]]*]|（[^）]*）|"[^"]*"|([|｜/•]|\s[-–—·@]\s).*`)
	titles = strings.Fields(`dr dra drs prof professor mr mrs ms miss mx sir rev hon herr frau mme dott dottssa avv mag dipl dipl-ing dr-ing
		ing med jur rer nat phil jr sr ii iii phd md mba msc bsc llm cpa cfa esq ceo cfo coo cto cio vp president director`)
	// roleWords show that a name is no person's. "Help Desk" is everybody's without its company.
	roleWords = strings.Fields(`the of and & team support service services desk helpdesk department office center centre group accounts
		accounting billing payroll sales security resources customer admin it hr bank inc ltd llc gmbh ag`)
)

func isAmong(list []string) func(string) bool {
	return func(word string) bool {
		return slices.Contains(list, strings.ReplaceAll(strings.ToLower(word), ".", ""))
	}
}

// findPlainNames returns a person's name as a stranger would write it: without titles and remarks, and then without
// middle names. A single word is too common, and is left out.
func findPlainNames(entry string) []string {
	var words []string
	for part := range strings.SplitSeq(remark.ReplaceAllString(entry, " "), ",") {
		next := strings.Fields(part)
		if len(words) >= 2 && (len(next) > 2 || slices.ContainsFunc(next, isAmong(titles)) || slices.ContainsFunc(next, isAmong(roleWords))) {
			break // Ann Lee, Head of Sales
		}
		words = append(slices.DeleteFunc(next, isAmong(titles)), words...) // Lee, Ann
	}
	if len(words) < 2 || slices.ContainsFunc(words, isAmong(roleWords)) {
		return nil
	}
	whole := strings.Join(words, " ")
	words = slices.DeleteFunc(words, func(w string) bool { return len(strings.TrimSuffix(w, ".")) == 1 })
	if len(words) < 2 {
		return []string{whole}
	}
	return []string{whole, words[0] + " " + words[len(words)-1]}
}

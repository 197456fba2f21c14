package ruleset

import (
	"strings"
	"testing"
)

func TestSizeOfExpressions(t *testing.T) {
	for when, want := range map[string]error{
		`from matches "^\\pL{2,64}@.{0,255}$"`:                            nil,
		`from matches "` + strings.Repeat("ab|cd", 9000) + `"`:            nil,
		`from contains "(abcdefgh){1000}"`:                                nil,
		`from matches`:                                                    nil,
		`from matches "^\\pL{990}$"`:                                      errLargePatterns,
		`from not matches "(abcdefgh){1000}"`:                             errLargePatterns,
		`any(recipients, # matches "((abcdefgh){30}){30}")`:               errLargePatterns,
		`from matches "` + strings.Repeat(`\\pL`, 900) + `"`:              errLargePatterns,
		strings.Repeat(`from matches "a{900}" or `, 9) + "false":          errLargePatterns,
		`from matches "(?i)` + strings.Repeat("[а-я]", 99) + `"`:          nil,
		`from matches "(?i)` + strings.Repeat("[A-\U0001e942]", 30) + `"`: errLargePatterns,
	} {
		if got := CheckSize(when); got != want {
			t.Errorf("%.50s: %v, want %v", when, got, want)
		}
	}
}

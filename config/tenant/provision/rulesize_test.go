package provision

import (
	"strings"
	"testing"
)

func TestLargePatternsAreNotCompiled(t *testing.T) {
	plan := &Plan{Owner: "tenant:school"} // without a file, which would compile them
	err := plan.SetKey(Key{Name: "user_rules"}, []byte(`[1, {"when": "from matches '(abcdefgh){1000}'"}]`))
	if err == nil || !strings.Contains(err.Error(), "patterns are too large") {
		t.Error(err)
	}
}

package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestHelpHasAllCommandsOnOneScreen(t *testing.T) {
	_, help, _ := command(t, "", "--help")
	if lines := strings.Count(help, "\n"); lines > 23 || regexp.MustCompile(`.{81}`).MatchString(help) {
		t.Errorf("it does not fit into 80 columns and 24 lines:\n%s", help)
	}
	listed := map[string]bool{}
	for _, c := range everydayCommands {
		listed[c[0]] = true
	}
	for _, group := range commandGroups {
		for name := range strings.SplitSeq(group[1], ", ") {
			listed[name] = true
		}
	}
	for _, c := range newParser().Model.Children {
		if !c.Hidden && (!listed[c.Name] || !strings.Contains(help, c.Name)) {
			t.Errorf("it lacks %s", c.Name)
		}
		delete(listed, c.Name)
	}
	if len(listed) > 0 {
		t.Errorf("these are no commands: %v", listed)
	}
	if _, help, _ := command(t, "", "quarantine", "--help"); !strings.Contains(help, "quarantine release") {
		t.Errorf("the help of a command lacks those below it:\n%s", help)
	}
}

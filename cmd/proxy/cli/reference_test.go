package cli

import (
	"os"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon"
	"sluice/daemon/assemble"
)

// The pages under docs/reference are what the program prints.
func TestReferencePages(t *testing.T) {
	for _, page := range []struct{ file, want, command string }{
		{"../../../docs/reference/commands.md", describeCommands(), "sluice commands"},
		{"../../../docs/reference/config.md", config.Reference(), "sluice config reference"},
		{"../../../docs/reference/metrics.md", daemon.MetricsReference(), "sluice metrics"},
		{"../../../docs/reference/rules.md", assemble.RulesReference(), "sluice rules"},
	} {
		got, err := os.ReadFile(page.file)
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != page.want {
			t.Errorf("%s differs from what %q prints: write that into it", page.file, page.command)
		}
	}
}

// Every command, flag, setting and metric has a sentence.
func TestSentences(t *testing.T) {
	if strings.Contains(describeCommands()+config.Reference()+daemon.MetricsReference()+assemble.RulesReference(), "|  |\n") {
		t.Error("a command, a flag, a setting or a metric has no sentence")
	}
}

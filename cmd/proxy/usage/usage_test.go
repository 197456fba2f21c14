package usage

import (
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestHiddenCommandsAndFlagsAreLeftOut(t *testing.T) {
	var commands struct {
		Command struct {
			Visible       bool
			ConcealedFlag string `hidden:""`
		} `cmd:""`
		ConcealedCommand struct{} `cmd:"" hidden:""`
	}
	for _, format := range []string{"man", "bash", "zsh"} {
		var out strings.Builder
		if err := Write(&out, format, kong.Must(&commands).Model.Node); err != nil {
			t.Fatal(err)
		}
		if text := out.String(); !strings.Contains(text, "visible") || strings.Contains(text, "concealed") {
			t.Errorf("%s:\n%s", format, text)
		}
	}
}

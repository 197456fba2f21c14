package cli

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"github.com/mattn/go-isatty"
)

// confirm asks a question at the terminal, and returns an error unless the answer is yes. verb and participle say what
// would be done to messages.
func (a *app) confirm(question, verb, participle string) error {
	if in, isFile := a.stdin.(*os.File); !isFile || !isatty.IsTerminal(in.Fd()) {
		return fmt.Errorf("nothing was %s, as there is no terminal to ask at. To %s them, add --yes", participle, verb)
	}
	fmt.Fprintf(a.stderr, "%s [y/N] ", question)
	answer, _ := bufio.NewReader(a.stdin).ReadString('\n') // the end of input means no
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return fmt.Errorf("nothing was %s", participle)
	}
	return nil
}

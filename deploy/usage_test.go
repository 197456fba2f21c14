package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// unpackDeb returns the folder /usr/share of the Debian package. The test needs the named programs.
func unpackDeb(t *testing.T, programs ...string) string {
	t.Helper()
	needPeer(t, exec.Command("which", append(programs, "dpkg-deb")...).Run())
	root := t.TempDir()
	runShell(t, root, `dpkg-deb -x "$1"/*.deb .`, must(packed()))
	return root + "/usr/share"
}

func TestManualPage(t *testing.T) {
	share := unpackDeb(t, "mandb", "mandoc")
	const lint = `mandoc -T lint -W warning man/man1/sluice.1.gz; MANWIDTH=80 man --warnings=w -M "$PWD/man" sluice >/dev/null`
	if warnings := runShell(t, share, lint); warnings != "" {
		t.Error(warnings)
	}

	// The page has these texts in this order, with each command and flag of the reference.
	wanted := []string{"NAME", "SYNOPSIS", "DESCRIPTION", "--help", "COMMANDS"}
	reference := string(must(os.ReadFile("../docs/reference/commands.md")))
	for _, match := range regexp.MustCompile("(?m)^ *(sluice .*)|^\\| `(.*?)` \\| (.*) \\|").FindAllStringSubmatch(reference, -1) {
		wanted = append(wanted, match[1:]...)
	}
	wanted = append(wanted, "EXIT STATUS", "ENVIRONMENT", "FILES", "SEE ALSO")
	page := runShell(t, share, `LC_ALL=C.UTF-8 MANWIDTH=1000 man -M "$PWD/man" sluice`)
	for _, want := range wanted {
		_, rest, found := strings.Cut(page, strings.ReplaceAll(want, `\`, ""))
		if !found {
			t.Fatalf("the page lacks %q from here on:\n%.300s", want, page)
		}
		page = rest
	}
}

// completions has what is typed after "sluice", and the arguments that the program gets then, separated by commas.
var completions = []struct{ typed, want string }{
	{"quar\trel\t--al\t", "quarantine,release,--allow"},
	{"list add b\t", "list,add,block"},
	{"list add --for 1h --admin=localhost:1 a\t", "list,add,--for,1h,--admin=localhost:1,allow"},
	{"reports --li\t5", "reports,--limit=5"},
	{"report --as s\t", "report,--as,spam"},
	{"report --as=h\t", "report,--as=ham"},
	{"setup --sto\ts\t--clamd=y\t--learn y\t", "setup,--store=settings,--clamd=yes,--learn,yes"},
	{"setup --llm-url=\t", "setup,--llm-url=no"},
	{"vault erase --holder f\t", "vault,erase,--holder,former"},
	{"scan --rcpt a --rc\tb", "scan,--rcpt,a,--rcpt=b"},

	{"scan --json my\tmy\\ m\t'my m\t", "scan,--json,my mail.eml,my mail.eml,my mail.eml"},
	{"check-config ol\t\t", "check-config,old files/sluice.yaml"},
	{"run --config ol\t\t", "run,--config,old files/sluice.yaml"},
	{"run --config=ol\t\t", "run,--config=old files/sluice.yaml"},
	{"setup --learn=my\t", "setup,--learn=my mail.eml"},
	{"scan 1,S=9:\t1,S\\=9\\:2\t", "scan,1,S=9:2,S,1,S=9:2,S"},
	{"learn -n --ham a my\t", "learn,-n,--ham,a,my mail.eml"},

	// Nothing fits here.
	{"status my\t", "status,my"},
	{"scan --helo my\t", "scan,--helo,my"},
	{"dovecot junk --folder=my\t", "dovecot,junk,--folder=my"},
	{"check-config a my\t", "check-config,a,my"},
	{"list add block a\t", "list,add,block,a"},
	{"unknown quar\t", "unknown,quar"},
}

// typeKeys is a script for zsh that starts the shell $1 in a terminal, and types each further argument at a prompt.
const typeKeys = `zmodload zsh/zpty
	zpty shell "TERM=xterm HOME=$PWD PS1=prompt: $1"
	for line in "${@:2}" exit; do
		zpty -r shell screen '*prompt:*'
		print -r -- $screen
		zpty -w shell $line
	done
	zpty -r shell`

func TestCompletion(t *testing.T) {
	const library = "/usr/share/bash-completion/bash_completion"
	_, err := os.Stat(library)
	needPeer(t, err)
	share := unpackDeb(t, "zsh")
	for shell, load := range map[string]string{
		"bash --norc": "XDG_DATA_DIRS=" + share + "; . " + library,
		"zsh -f":      "fpath=(" + share + "/zsh/vendor-completions $fpath); autoload compinit; compinit -u -D",
	} {
		t.Run(shell, func(t *testing.T) {
			folder := t.TempDir()
			writeFile(t, folder+"/my mail.eml", "")
			writeFile(t, folder+"/old files/sluice.yaml", "")
			writeFile(t, folder+"/1,S=9:2,S", "") // as in a Maildir
			args := []string{typeKeys, "zsh", shell, load, `sluice() { local IFS=,; echo "$*" >>calls; }`}
			for _, c := range completions {
				args = append(args, "sluice "+c.typed)
			}
			screen := runShell(t, folder, `timeout 120 zsh -fc "$@"`, args...)
			calls := strings.Split(runShell(t, folder, "cat calls"), "\n")
			if len(calls) != len(completions) { // completion itself must not call the program
				t.Fatalf("%d calls, want %d:\n%s", len(calls), len(completions), screen)
			}
			for i, c := range completions {
				if calls[i] != c.want {
					t.Errorf("%q gives %q, want %q", c.typed, calls[i], c.want)
				}
			}
		})
	}
}

// The rpm and "make install" have the files of the Debian package, at their own paths.
func TestUsageIsInstalled(t *testing.T) {
	share := unpackDeb(t, "bsdtar", "make")
	const compare = `zcmp "$1"/man/man1/sluice.1.gz man/man1/sluice.1*
		cmp "$1"/bash-completion/completions/sluice bash-completion/completions/sluice
		cmp "$1"/zsh/vendor-completions/_sluice zsh/site-functions/_sluice`
	root := t.TempDir()
	runShell(t, root, `bsdtar xf "$1"/*.rpm`, must(packed()))
	runShell(t, root+"/usr/share", compare, share)

	root = t.TempDir() + "/my root"
	tree := t.TempDir() // links to the checkout, so that its ./proxy stays as it is
	runShell(t, "..", `ln -s "$PWD"/* "$1"; ln -sf "$2" "$1"/proxy`, tree, must(program()).path)
	runShell(t, "..", `for embedded in docs bench *.md; do rm "$1/$embedded"; cp -R "$embedded" "$1"; done`, tree) // go:embed follows no link
	runShell(t, tree, `umask 077; make --old-file build install DESTDIR="$1" PREFIX=/usr`, root)
	runShell(t, root+"/usr/share", compare, share)
	if closed := runShell(t, root, "find . ! -perm -o=r"); closed != "" {
		t.Errorf("users cannot read:\n%s", closed)
	}
	runShell(t, tree, `make uninstall DESTDIR="$1" PREFIX=/usr`, root)
	if left := runShell(t, root, "find . -type f"); left != "" {
		t.Errorf("make uninstall leaves:\n%s", left)
	}
}

// Command describe prints the version of the tree at whose top it runs. Builds pass that to the linker,
// as Go itself finds no commit in a tree of "git worktree", and takes any untracked file for a change.
package main

import (
	"fmt"
	"os"
	"os/exec"

	"sluice/internal/version"
)

func main() {
	commit, err := findCommit()
	if err != nil {
		fmt.Fprintln(os.Stderr, "The version names no commit, as git cannot read this checkout:", err)
	}
	fmt.Println(commit.Version())
}

func findCommit() (version.Commit, error) {
	if _, err := os.Stat(".git"); err != nil { // git would go on to the folders above
		return version.Built(), nil
	}
	head, err := runGit("log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return version.Commit{}, err
	}
	// With its lock, "sudo make install" would leave an index that belongs to root.
	changes, err := runGit("--no-optional-locks", "status", "--porcelain", "--untracked-files=no")
	if err != nil {
		return version.Commit{}, err
	}
	commit := version.ParseCommit(head)
	commit.Changed = changes != ""
	return commit, nil
}

func runGit(args ...string) (string, error) {
	git := exec.Command("git", args...)
	git.Stderr = os.Stderr
	out, err := git.Output()
	return string(out), err
}

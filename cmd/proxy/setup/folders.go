package setup

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// findMailFolder returns the folder, or the pattern for home folders, in which this host has mail, or "".
func (p *Plan) findMailFolder() string {
	h, inHome := p.host, "Maildir" // where Dovecot looks, too
	patterns := []string{h.path("/var/vmail"), h.path("/var/mail/vhosts")}
	if p.isBehind {
		patterns = slices.Insert(patterns, 0, p.postfix.settings["virtual_mailbox_base"])
		inHome = cmp.Or(p.postfix.settings["home_mailbox"], inHome)
	}
	for _, parent := range listHomeParents(h) {
		patterns = append(patterns, filepath.Join(h.path(parent), "*", inHome), filepath.Join(h.path(parent), "*", "Maildir"))
	}
	for _, pattern := range patterns {
		if isPlain(pattern) && slices.ContainsFunc(expandPattern(pattern), mayHaveMail) {
			return pattern
		}
	}
	return ""
}

// listHomeParents returns /home, and the other folders in which users have their homes.
func listHomeParents(h *Host) []string {
	parents := []string{"/home"}
	text, _ := os.ReadFile(h.path("/etc/passwd")) // then /home is all that is known
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, ":"); len(fields) == 7 && strings.Count(fields[5], "/") > 1 { // not /root
			parents = appendNew(parents, filepath.Dir(fields[5]))
		}
	}
	return parents
}

// expandPattern returns the path itself if it exists, and else the paths that match it.
func expandPattern(pattern string) []string {
	if _, err := os.Stat(pattern); err == nil {
		return []string{pattern}
	}
	paths, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
	// Setup reads as root, and a user's link could lead to any file.
	return slices.DeleteFunc(paths, func(path string) bool {
		info, err := os.Lstat(path)
		return err != nil || info.Mode()&os.ModeSymlink != 0
	})
}

// mayHaveMail reports whether path is anything but an empty folder.
func mayHaveMail(path string) bool {
	entries, err := os.ReadDir(path)
	return err != nil || len(entries) > 0
}

// FoldersToLearn returns the folders of mail that the running service is to learn from, and the pattern that names them.
func (p *Plan) FoldersToLearn() (pattern string, folders []string) {
	switch pattern = p.answers.Learn; {
	case pattern == no || pattern == "" || p.isWritten:
		return "", nil
	case pattern == yes:
		pattern = p.mailFolder
	}
	return pattern, expandPattern(pattern)
}

// checkLearning says what the answers about learning and the store leave undone.
func (p *Plan) checkLearning() {
	pattern, _ := p.FoldersToLearn()
	switch {
	case p.isWritten:
	case p.answers.Learn == yes && pattern == "":
		p.failf("No mail was found to learn from. Name its folder with --learn, or do without: --learn=no.")
	case pattern == "" && p.mailFolder != "":
		p.notef("Sluice catches more spam once it has learned from the mail that you have: sluice learn %s", p.mailFolder)
	}
	if !p.stores() {
		p.notef("A restart forgets what is learned, people's lists and the history. Recommended: --store=mail. To add that later: sluice setup --store=mail --apply")
	}
}

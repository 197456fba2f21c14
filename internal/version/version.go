// Package version has the number of this release, and adds the commit to it.
//
// Tags play no part. A plain 0.5.0 for the tagged commit would sort below the builds that came before it,
// and a clone without tags would give the same commit another version.
package version

import (
	_ "embed"
	"fmt"
	"runtime/debug"
	"slices"
	"time"
)

// Number is the release that this tree is, or will become. After a change, this package's tests name
// the documents that repeat it.
const Number = "0.14.0"

// Previous is the release before Number. Its processes work beside this one and hand over to it, and no older ones do.
const Previous = "0.13.0"

// IsBeforePrevious reports whether a version, as a program prints it, is older than Previous. So is one without a number.
func IsBeforePrevious(printed string) bool {
	return slices.Compare(parseRelease(printed), parseRelease("v"+Previous)) < 0
}

// parseRelease returns the first two numbers of a printed version, or zeros.
func parseRelease(printed string) []int {
	var major, minor int
	_, _ = fmt.Sscanf(printed, "v%d.%d", &major, &minor)
	return []int{major, minor}
}

//go:embed commit.txt
var archived string

// A Commit is what a program is built from. The zero value is an unknown one.
type Commit struct {
	Hash    string
	Time    time.Time
	Changed bool // the files differ from it
}

// Version returns Number with the commit, if that is known: 1.2.0+20261224093000.1423eba. The time
// comes first, so that dpkg and rpm sort later commits higher.
func (c Commit) Version() string {
	if c.Hash == "" {
		return Number
	}
	v := fmt.Sprintf("%s+%s.%.7s", Number, c.Time.UTC().Format("20060102150405"), c.Hash)
	if c.Changed {
		v += ".changed"
	}
	return v
}

// ParseCommit reads what git prints for the format "%H %ct". Other text is an unknown commit.
func ParseCommit(text string) Commit {
	var hash string
	var seconds int64
	if _, err := fmt.Sscan(text, &hash, &seconds); err != nil {
		return Commit{}
	}
	return Commit{Hash: hash, Time: time.Unix(seconds, 0)}
}

// Built returns the commit of this program, as "git archive" or else "go build" has noted it. The archive
// comes first, since Go takes any repository around its folder for ours.
func Built() Commit {
	c := ParseCommit(archived)
	info, ok := debug.ReadBuildInfo()
	if c.Hash != "" || !ok {
		return c
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			c.Hash = s.Value
		case "vcs.time":
			c.Time, _ = time.Parse(time.RFC3339, s.Value) // Go has written it
		case "vcs.modified":
			c.Changed = s.Value == "true"
		}
	}
	return c
}

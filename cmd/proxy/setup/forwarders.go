package setup

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

var (
	commentLine = regexp.MustCompile(`(?m)^\s*#.*`)
	// plainLocal matches the local parts that mean nothing else in a configuration.
	plainLocal = regexp.MustCompile(`^[a-z0-9_][a-z0-9_+-]*(\.[a-z0-9_+-]+)*$`)
)

// readForwardFiles returns the targets in each .forward file below /home that can be read, by user.
func (h *Host) readForwardFiles() map[string]string {
	all := map[string]string{}
	names, _ := filepath.Glob(h.path("/home/*/.forward")) // the pattern is sound
	for _, name := range names {
		// Its user may have made it a pipe, or a link to a device.
		f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0)
		if err != nil {
			continue
		}
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			text, _ := io.ReadAll(io.LimitReader(f, 64<<10)) // a part tells enough
			all[filepath.Base(filepath.Dir(name))] = commentLine.ReplaceAllString(string(text), "")
		}
		f.Close()
	}
	return all
}

// listForwarders returns the addresses whose mail Postfix sends on to other domains. Their spam is quarantined instead
// of tagged: receivers would count it against this host, and rejecting it on its way out would cause backscatter.
func (p *Plan) listForwarders() (all []string) {
	if !p.isBehind {
		return nil
	}
	for _, name := range p.postfix.forwarders {
		all = append(all, p.listAddresses(name)...)
	}
	// No threshold applies to a postmaster.
	all = slices.DeleteFunc(all, func(address string) bool { return strings.HasPrefix(address, "postmaster@") })
	slices.Sort(all)
	return slices.Compact(all)
}

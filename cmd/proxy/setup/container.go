package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"sluice/mail/dns"
)

const (
	// ownConfig takes the place of the configuration that a container would write.
	ownConfig = configFolder + "/local/sluice.yaml"
	// containerMark begins the configuration that a container writes. No other is replaced.
	containerMark = `# Written by "sluice container"`

	volumeKeys  = stateFolder + "/keys"
	volumeStore = stateFolder + "/store"
)

// PrepareContainer writes ConfigFile by the variables of environ, and the keys that are missing. While the mail server
// cannot be used, it prints why and tries again at each tick of retry. If retry is nil, this is the check before a
// start: it fails then, and also if senders would reject the certificate. Each error is one line.
// A language model that has not passed its test yet is left out, and returned.
func PrepareContainer(ctx context.Context, h *Host, environ []string, retry <-chan time.Time, out io.Writer) (*UntestedLLM, error) {
	a, err := readVariables(environ)
	if err != nil {
		return nil, err
	}
	a.Operator = cmp.Or(a.Operator, "postmaster@"+a.Domains[0])
	// No engine or DNS list is left out for not answering: it may start beside this container.
	p := &Plan{
		consolePort: firstConsolePort,
		host:        h, answers: a, isContainer: true, domains: a.Domains, hostname: cmp.Or(a.Hostname, "mx."+a.Domains[0]),
		clamd: a.Clamd, spamd: a.Spamd, dnsLists: a.listPresets(),
	}
	if p.stores() { // else the DKIM key and the password would change at each start
		p.relay = ":2526"
	}
	if err := p.checkMounts(); err != nil {
		return nil, err
	}
	model, err := p.planContainerLLM(environ)
	if err != nil {
		return nil, err
	}
	if h.has(ownConfig) {
		p.notef("%s is the configuration. The variables %s* only decide which keys are made.", ownConfig, variablePrefix)
	} else if err := p.awaitServer(ctx, retry, out); err != nil {
		return nil, err
	}
	for _, f := range p.listFiles() {
		if err := p.writeInContainer(f); err != nil {
			return nil, fmt.Errorf("write %s: %w", p.locate(f.name), err)
		}
	}
	if model != nil && model.hasPassed(environ) {
		p.notef("%s", describeLLM(model.conf))
		model, err = nil, model.turnOn()
	}
	if key, err := os.Stat(p.locate(consoleSecret)); err == nil && !h.has(ownConfig) {
		// The proxy tells an emptied store from a first start by the file's age, so that has to be the volume's.
		_ = os.Chtimes(h.path(ConfigFile), time.Time{}, key.ModTime()) // else only that warning is lost
	}
	if retry == nil && err == nil {
		err = p.checkContainer(ctx, environ)
	}
	printNotes(out, append(p.changes, p.notes...))
	return model, err
}

// locate returns the path of one of setup's files. A container's one volume has both the keys and the store.
func (p *Plan) locate(name string) string {
	switch {
	case !p.isContainer || !p.stores() || isRewritten(name):
	case name == stateFolder:
		name = volumeStore
	default:
		name = filepath.Join(volumeKeys, filepath.Base(name))
	}
	return p.host.path(name)
}

// isRewritten reports whether a file depends on the variables, so that each start of a container makes it anew.
func isRewritten(name string) bool { return name == ConfigFile || name == tlsCert }

// checkMounts makes sure that the files can be written, and that this destroys nothing.
func (p *Plan) checkMounts() error {
	h := p.host
	link, _ := os.Readlink(h.path(ConfigFile)) // most are none
	if text, _ := os.ReadFile(h.path(ConfigFile)); h.has(ConfigFile) && link != h.path(ownConfig) && !strings.HasPrefix(string(text), containerMark) {
		return fmt.Errorf(`%s is your own file, which is never overwritten. Use the command "run", or mount it as %s`, ConfigFile, ownConfig)
	}
	if _, err := os.Stat(h.path(ownConfig)); errors.Is(err, os.ErrPermission) {
		return fmt.Errorf("user %d cannot look into %s. On the host, run chmod 755 on that folder", os.Getuid(), filepath.Dir(ownConfig))
	}
	if err := tryFolder(h.path(configFolder)); err != nil {
		return fmt.Errorf("%s cannot be written (%w). Mount memory there: --tmpfs %[1]s:mode=1777", configFolder, err)
	}
	if !p.stores() {
		return nil
	}
	for _, folder := range []string{volumeKeys, volumeStore} {
		switch err := cmp.Or(tryFolder(h.path(folder)), tryEntries(h.path(folder))); {
		case errors.Is(err, os.ErrPermission):
			return fmt.Errorf("%s cannot be written (%w). On the host, run chown -R %d:%d on the volume's folder", folder, err, os.Getuid(), os.Getgid())
		case errors.Is(err, syscall.ENOSPC): // mail can flow without the store, which reports it
		case err != nil:
			return fmt.Errorf("%s cannot be written (%w). Mount a writable volume at %s, or set %s=nothing", folder, err, stateFolder, nameVariable("store"))
		}
	}
	for sealed, key := range map[string]string{volumeStore: consoleSecret, volumeStore + "/vault": vaultKey} {
		stored, _ := os.ReadDir(h.path(sealed)) // a new volume has none
		if _, err := os.Stat(p.locate(key)); len(stored) > 0 && err != nil && !h.has(ownConfig) {
			return fmt.Errorf("%s has data, but %s, which sealed it, is missing. Put that file back, or empty the folder", sealed, p.locate(key))
		}
	}
	return nil
}

// The modes of access(2).
const mayRead, mayWrite, mayChangeFolder = 0o4, 0o2, 0o7

// tryFolder makes a folder, and returns the bare reason why no file can be made in it.
func tryFolder(name string) error {
	err := os.MkdirAll(name, 0o700)
	if err == nil {
		err = syscall.Access(name, mayChangeFolder)
	}
	return cmp.Or(errors.Unwrap(err), err)
}

// tryEntries fails if another user owns what is in a folder, as after a copy by root.
func tryEntries(folder string) error {
	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		mode := uint32(mayRead)
		if e.IsDir() {
			mode = mayChangeFolder
		}
		// A container that still runs may delete an entry meanwhile.
		if err := syscall.Access(filepath.Join(folder, e.Name()), mode); errors.Is(err, os.ErrPermission) {
			return fmt.Errorf("%s: %w", e.Name(), err)
		}
	}
	return err
}

// awaitServer plans the route as soon as the server allows it. After a reboot, containers start in any order.
func (p *Plan) awaitServer(ctx context.Context, retry <-chan time.Time, out io.Writer) error {
	for printed := ""; ; {
		p.problems, p.resolver = nil, dns.New(p.host.DNS) // a cache would keep that a container has no name yet
		p.planServer(ctx, p.answers.Server)
		p.resolver.Close()
		if len(p.problems) == 0 || ctx.Err() != nil {
			return ctx.Err()
		}
		problem := replaceFlags(p.problems[0])
		if host, _, _ := net.SplitHostPort(p.answers.Server); isLoopback(host) {
			problem += " That address is the container itself; its host is host.docker.internal."
		}
		if retry == nil {
			return errors.New(problem)
		}
		if problem != printed {
			fmt.Fprintln(out, "sluice:", problem, "Waiting for it.")
			printed = problem
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (p *Plan) writeInContainer(f file) error {
	name := p.locate(f.name)
	if isRewritten(f.name) {
		_ = os.Remove(name) // if it stays, linking fails below
	} else if _, err := os.Lstat(name); err == nil {
		return nil
	}
	if f.name == ConfigFile && p.host.has(ownConfig) {
		return os.Symlink(p.host.path(ownConfig), name) // so that commands find it, and a reload sees its changes
	}
	content, err := f.make()
	if err != nil {
		return err
	}
	return placeFile(name, content, 0o600, -1, os.Link)
}

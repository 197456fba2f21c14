package assemble

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"sluice/config"
	"sluice/filter/auth"
	"sluice/filter/llm"
	"sluice/filter/plugin"
)

const (
	// maxWasm is the largest file of WebAssembly: 64 MiB. A larger one would not compile in the time of a reload.
	maxWasm = 64 << 20
	// eventShare divides limits.memory: a quarter is for the events that wait for other people's modules.
	eventShare = 4
)

// isBuiltIn reports whether rules or modules of Sluice have this name.
func (l *Loaded) isBuiltIn(name string) bool {
	if name == llm.Name { // modules of this name are older than ours
		return l.LLM.URL != ""
	}
	return name == "parts" || name == "spool" ||
		slices.ContainsFunc(l.KnownRules.listNames(), func(rule string) bool { return strings.HasPrefix(rule, name+".") })
}

// checkPlugins checks the names of other people's modules and reads their WebAssembly. It starts nothing.
func (l *Loaded) checkPlugins() {
	for i, m := range l.Modules {
		path := fmt.Sprintf("modules[%d]", i)
		switch at := path + ".name"; {
		case l.Faulty(at):
		case !plugin.IsName(m.Name):
			l.Errorf(at, `"name": want at most 64 of a-z, 0-9, - and _`)
		case l.isBuiltIn(m.Name):
			l.Errorf(at, `"name": %q belongs to a built-in module`, m.Name)
		case slices.ContainsFunc(l.Modules[:i], func(other config.Module) bool { return other.Name == m.Name }):
			l.Errorf(at, `"name": two modules are called %q`, m.Name)
		case slices.ContainsFunc(l.Antivirus.Engines, func(e config.Engine) bool { return e.Name == m.Name }):
			l.Errorf(at, `"name": an antivirus engine is called %q too, and metrics would add them up`, m.Name)
		}
		s := plugin.Settings{
			Name: m.Name, Command: m.Command, Values: m.Settings, Deadline: m.Deadline, OnFailure: m.OnFailure,
			Workers: m.Workers, Memory: int64(m.Memory), MaxSize: int64(m.MaxSize),
			IdentityWait: auth.Module{Deadline: l.DNS.Timeout}.Entry().Deadline,
		}
		if m.Wasm != "" {
			var err error
			if s.Wasm, err = readWasm(m.Wasm); err != nil {
				l.Errorf(path+".wasm", "module %s: %v", m.Name, err)
			}
			l.DependsOn(m.Wasm, sha256.Sum256(s.Wasm))
		}
		l.pluginSettings = append(l.pluginSettings, s)
	}
}

func readWasm(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	code, err := io.ReadAll(io.LimitReader(f, maxWasm+1))
	if err != nil {
		return nil, err
	}
	if len(code) > maxWasm {
		return nil, fmt.Errorf("%s is larger than %s", name, config.Size(maxWasm))
	}
	if err := plugin.CheckWasm(code); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return code, nil
}

// EventMemory returns how much memory the events of all messages may take. It is enough for one message:
// otherwise the sender of a large one would try again for ever.
func (l *Loaded) EventMemory() (size int64) {
	if len(l.Modules) == 0 {
		return 0
	}
	for _, m := range l.Modules {
		size += 2 * int64(m.MaxSize) // its own, and those of other modules
	}
	return max(size, l.fitMemory()/eventShare)
}

// startPlugins starts other people's modules and returns them. The caller must put them in force or
// release them. If one of the problems is an error, nothing is left running.
func (l *Loaded) startPlugins(ctx context.Context, host *plugin.Host, r plugin.Reports) (_ *plugin.Set, found config.Problems) {
	set, err := host.Start(ctx, l.pluginSettings, l.EventMemory(), r)
	l.pluginSettings = nil // the workers' pool keeps the code for as long as it is needed
	if e, failed := errors.AsType[*plugin.StartError](err); failed {
		return nil, config.Problems{l.ProblemAt(fmt.Sprintf("modules[%d]", e.Index), e.Error(), false)}
	}
	var names []string
	for _, rule := range set.Rules() {
		names = append(names, rule.Name)
	}
	found = l.CheckModuleRules(names)
	if errs, _ := found.Split(); len(errs) > 0 {
		set.Release()
		return nil, found
	}
	for i, m := range l.Modules {
		for _, kind := range set.UnknownKinds(i) {
			text := fmt.Sprintf("module %s subscribes to %.70q, which this version does not send", m.Name, kind)
			found = append(found, l.ProblemAt(fmt.Sprintf("modules[%d]", i), text, true))
		}
	}
	return set, found
}

// openPlugins starts other people's modules, and adds their rules to those of the configuration.
func (b *builder) openPlugins(ctx context.Context) error {
	host, reports := b.Host, plugin.Reports{Log: b.Log}
	if host == nil {
		host = new(plugin.Host)
		b.built.ownHost = host
	}
	if b.Stderr != nil {
		reports.Stderr = &lockedWriter{to: b.Stderr}
	}
	set, found := b.startPlugins(ctx, host, reports)
	errs, warnings := found.Split()
	b.built.Plugins, b.BuildWarnings = set, warnings
	if len(errs) > 0 {
		return errs
	}
	b.KnownRules = append(b.KnownRules, set.Rules()...)
	return nil
}

// A lockedWriter lets several goroutines write.
type lockedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (w *lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(p)
}

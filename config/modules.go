package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/policy"
)

// A Module is a filter of somebody else, which runs in processes of its own.
type Module struct {
	Name      string               `key:"name" needs:"yes" doc:"Name in logs and metrics, and the first part of its rules' names: a-z, 0-9, - and _."`
	Wasm      string               `key:"wasm" file:"name" doc:"File with the module as WebAssembly (a WASI preview 1 command). It gets no files, no network and no environment."`
	Command   []string             `key:"command" single:"yes" doc:"Instead of wasm: a program and its arguments. It has the rights of Sluice, and an empty environment."`
	Settings  map[string]string    `key:"settings" doc:"Texts that the module gets at its start."`
	Deadline  time.Duration        `key:"deadline" default:"2s" min:"1ms" doc:"How long the module may take after the end of data, including the wait for a free worker."`
	OnFailure policy.FailurePolicy `key:"on_failure" default:"closed" oneof:"closed|tag|open" doc:"If the module fails: defer the message, tag it, or do nothing."`
	Workers   int                  `key:"workers" default:"2" min:"1" doc:"Number of processes, at most 64. Each has one message at a time."`
	Memory    Size                 `key:"memory" default:"64MiB" min:"1MiB" doc:"Memory limit of one WebAssembly instance, at most 4GiB. A worker has an instance for each of the last 8 tenants."`
	MaxSize   Size                 `key:"max_size" default:"4MiB" min:"1KiB" doc:"Limit for the events of one message, at most 1GiB. Beyond it the module gets what fits, and the message gets NAME.size, for which over_limit decides."`
}

const (
	// maxWorkers is the largest number of workers of a module: 64. Each needs a thread and two descriptors here.
	maxWorkers = 64
	// maxModuleMemory is all that WebAssembly can address: 4 GiB.
	maxModuleMemory = 4 << 30
	// maxModuleEvents is the largest max_size: 1 GiB, so that the length of a frame fits 31 bits.
	maxModuleEvents = 1 << 30
)

// checkModules checks the entries of modules. The program checks their names and files.
func (l *File) checkModules() {
	for i, m := range l.Modules {
		path := fmt.Sprintf("modules[%d]", i)
		if (m.Wasm == "") == (len(m.Command) == 0) && !l.faulty[path+".wasm"] && !l.faulty[path+".command"] {
			l.Errorf(path, `module %s: want either "wasm" or "command"`, m.Name)
		}
		if len(m.Command) > 0 && l.isSet(path+".memory") {
			l.warnIneffective(path+".memory", `"memory" has no effect on a command`)
		}
		if m.Workers > maxWorkers {
			l.Errorf(path+".workers", `"workers": more than %d`, maxWorkers)
		}
		if m.Memory > maxModuleMemory {
			l.Errorf(path+".memory", `"memory": more than %s`, Size(maxModuleMemory))
		}
		if m.MaxSize > maxModuleEvents {
			l.Errorf(path+".max_size", `"max_size": more than %s`, Size(maxModuleEvents))
		}
		if m.Deadline > l.Timeouts.Scan && !l.Faulty("timeouts.scan") {
			l.Errorf(path+".deadline", `"deadline": %s is more than timeouts.scan, %s`, FormatDuration(m.Deadline), FormatDuration(l.Timeouts.Scan))
		}
	}
}

// A moduleRule is a place where a setting names a rule of a Module.
type moduleRule struct {
	name, path string
	needed     bool // it is an error if there is no such rule
}

// putOffRule reports whether name belongs to a Module, and keeps it for CheckModuleRules if so.
func (l *File) putOffRule(name, path string, needed bool) bool {
	module, _, ok := strings.Cut(name, ".")
	if !ok || !slices.ContainsFunc(l.Modules, func(m Module) bool { return m.Name == module }) {
		return false
	}
	l.moduleRules = append(l.moduleRules, moduleRule{name, path, needed})
	return true
}

// CheckModuleRules reports the settings that name a rule of a Module which is not among declared. Load cannot:
// a module declares its rules when it has been started.
func (l *File) CheckModuleRules(declared []string) (ps Problems) {
	started := &File{modules: &Modules{Rules: declared}}
	for _, r := range l.moduleRules {
		if problem := started.unknownRule(r.name); problem != "" {
			ps = append(ps, l.ProblemAt(r.path, problem, !r.needed))
		}
	}
	return ps
}

// ProblemAt returns a problem with the setting at path that was found after Load.
func (l *File) ProblemAt(path, text string, warning bool) Problem {
	return l.redact(Problems{{At: l.at(path), Text: text, Warning: warning}})[0]
}

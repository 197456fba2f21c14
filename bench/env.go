package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// An env is one run of the harness: its folders and the processes that it started.
type env struct {
	out     string // folder for results
	scratch string // folder for the peers' configurations, logs and queues; removed at the end
	shared  string // folder in memory, removed at the end; empty until one is needed
	keep    bool   // keep scratch
	binary  string // path of Sluice's binary; built on first use if empty
	foreign bool   // binary was given by --sluice, so its version is unknown

	names string  // address of the peers' name server; empty: their default
	mx    *mxSite // nil: peers get mail without TLS, from loopback

	mu      sync.Mutex // guards running
	running []*process
}

// newEnv creates the scratch folder, in a way that peers without root's rights can enter
// it.
func newEnv(out, binary string, keep bool) (*env, error) {
	scratch, err := os.MkdirTemp("", "sluice-bench-")
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(scratch, 0o755); err != nil {
		return nil, err
	}
	if binary != "" {
		if binary, err = filepath.Abs(binary); err != nil {
			return nil, err
		}
	}
	e := &env{out: out, scratch: scratch, binary: binary, foreign: binary != "", keep: keep}
	openEnvs.Store(e, nil)
	return e, nil
}

// started returns the processes so far.
func (e *env) started() []*process {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.running)
}

// stopFrom stops the processes that were started after the first n, the latest first.
func (e *env) stopFrom(n int) {
	all := e.started()
	for _, p := range slices.Backward(all[min(n, len(all)):]) {
		p.stop()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.running = e.running[:min(n, len(e.running))]
}

// abort kills all processes.
func (e *env) abort() {
	for _, p := range e.started() {
		if !p.ended() || p.successors.Load() {
			p.kill()
		}
	}
}

// close stops all processes, the latest first, and removes the temporary folders.
func (e *env) close() {
	defer openEnvs.Delete(e)
	e.stopFrom(0)
	if e.shared != "" {
		os.RemoveAll(e.shared) //nolint:errcheck // a temporary folder
	}
	if e.keep {
		fmt.Fprintf(os.Stderr, "  kept: %s\n", e.scratch)
		return
	}
	os.RemoveAll(e.scratch) //nolint:errcheck // a temporary folder
}

// folder creates a folder under scratch.
func (e *env) folder(name string) (string, error) {
	dir := filepath.Join(e.scratch, name)
	return dir, os.MkdirAll(dir, 0o755)
}

// sharedMemory is where Linux has a file system in memory.
const sharedMemory = "/dev/shm"

// memoryFolder creates a folder in memory, or under scratch if the machine has no
// sharedMemory.
func (e *env) memoryFolder(name string) (string, error) {
	if e.shared == "" {
		dir, err := os.MkdirTemp(sharedMemory, "sluice-bench-")
		if err != nil {
			return e.folder(name)
		}
		if err := os.Chmod(dir, 0o755); err != nil {
			return "", err
		}
		e.shared = dir
	}
	dir := filepath.Join(e.shared, name)
	return dir, os.MkdirAll(dir, 0o755)
}

// start starts a process that close will stop.
func (e *env) start(dir, name string, argv ...string) (*process, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if interruption.Err() != nil { // abort would miss it
		return nil, errInterrupted
	}
	p, err := startProcess(dir, name, argv...)
	if err == nil {
		e.running = append(e.running, p)
	}
	return p, err
}

// self starts another process of this program, so that its load and its garbage collection do
// not disturb the generator.
func (e *env) self(name string, args ...string) (*process, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return e.start(e.scratch, name, append([]string{exe}, args...)...)
}

// sluice returns the path of Sluice's binary. Unless --sluice gave one, it builds the
// checkout in which the harness runs.
func (e *env) sluice(ctx context.Context) (string, error) {
	if e.binary != "" {
		return e.binary, nil
	}
	return e.build(ctx)
}

// The settings with which Sluice is released. Tests go without them, and so reuse the packages that "go test" has compiled.
var releaseFlags, releaseEnviron = []string{"-trimpath"}, []string{"CGO_ENABLED=0"}

// build builds the checkout with further flags, and makes the result the binary of the run.
func (e *env) build(ctx context.Context, flags ...string) (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	e.say("building Sluice from %s", root)
	path := filepath.Join(e.scratch, "sluice.bin")
	build := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-o", path}, releaseFlags, flags, []string{"./cmd/proxy"})...)
	build.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that its compilers end with it
	build.Cancel = func() error { return syscall.Kill(-build.Process.Pid, syscall.SIGKILL) }
	build.Dir = root
	build.Env = slices.Concat(os.Environ(), releaseEnviron, []string{"GOTMPDIR=" + e.scratch})
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build ./cmd/proxy: %w\n%s", err, out)
	}
	e.binary = path
	return path, nil
}

func moduleRoot() (string, error) {
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("go env GOMOD: %w", err)
	}
	file := strings.TrimSpace(string(out))
	if file == "" || file == os.DevNull {
		return "", errors.New("run this inside the checkout")
	}
	return filepath.Dir(file), nil
}

// say reports progress on standard error.
func (e *env) say(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "  %s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// raiseDescriptors raises the soft limit of open files to the hard one, also for processes
// started later, and returns it.
func raiseDescriptors() (uint64, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, err
	}
	limit.Cur = limit.Max
	return limit.Max, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
}

func sortedInts[V any](m map[int]V) []int { return slices.Sorted(maps.Keys(m)) }

package plugin

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"golang.org/x/sys/unix"
)

// A worker for WebAssembly reads frames of its own, which wrap those of the ABI:
//
//	memory, wasm, input    at the start: the limit, the code, and our hello as the content of input
//	tenant, input          for each message; input has all its frames
//
// It writes kindCompiled, and then what an instance writes, or kindEnded. Both sides are one binary, so there is no version.

const (
	// workerFlag is the first argument of a worker. A program that does not call ServeIfWorker refuses it as an unknown flag.
	workerFlag = "--module-worker"
	// kindCompiled is the kind of the empty frame that says that the guest is about to start.
	kindCompiled = "sluice.compiled"
	// kindEnded is the kind of the frame that says why an instance has ended, or could not be made.
	kindEnded = "sluice.ended"
	// keptInstances is the number of tenants whose instances a worker keeps: 8. A new one costs a Go guest about 8 ms.
	keptInstances = 8
	pageSize      = 64 << 10
)

// ServeIfWorker serves as a worker and exits, if the process was started as one. Call it first in main.
func ServeIfWorker() {
	if len(os.Args) != 3 || os.Args[1] != workerFlag {
		return
	}
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // exec has reset it
	// Service managers and killall signal all our processes, but workers must serve until the proxy has drained.
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR2)
	r := &runner{name: os.Args[2], in: bufio.NewReaderSize(os.Stdin, maxFrame), out: bufio.NewWriter(os.Stdout)}
	if err := r.serve(); err != io.EOF {
		_ = r.sendEnded(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// A runner is the worker process of one module.
type runner struct {
	name     string
	in       *bufio.Reader
	out      *bufio.Writer
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
}

// serve returns io.EOF when the proxy has closed our input.
func (r *runner) serve() error {
	if err := r.compile(); err != nil {
		return err
	}
	_, hello, err := readFrame(r.in, math.MaxInt32)
	if err != nil {
		return err
	}
	if _, err := os.Stdout.Write(appendHead(nil, kindCompiled, 0)); err != nil {
		return err
	}
	instances, _ := simplelru.NewLRU(keptInstances, func(_ string, i *instance) { i.stop() })
	first := r.newInstance()
	if err := first.feed(strings.NewReader(string(hello)), r.out); err != nil {
		return fmt.Errorf("it ended before its hello: %w", err)
	}
	instances.Add("", first)
	for {
		if err := r.out.Flush(); err != nil {
			return err
		}
		_, tenant, err := readFrame(r.in, maxFrame)
		if err != nil {
			return err
		}
		_, size, err := readHead(r.in, math.MaxInt32)
		if err != nil {
			return err
		}
		input := io.LimitReader(r.in, int64(size))
		i, ok := instances.Get(string(tenant))
		if !ok {
			i = r.newInstance()
			instances.Add(string(tenant), i)
			err = i.feed(strings.NewReader(string(hello)), io.Discard)
		}
		if err == nil {
			err = i.feed(input, r.out)
		}
		if err != nil {
			// The compiled code is unharmed. A new instance takes milliseconds, a new worker seconds.
			instances.Remove(string(tenant))
			_, _ = io.Copy(io.Discard, input)
			if err := r.sendEnded(err); err != nil {
				return err
			}
		}
	}
}

// sendEnded sends the first line of err instead of output that has not left yet.
func (r *runner) sendEnded(err error) error {
	line, _, _ := strings.Cut(err.Error(), "\n")
	r.out.Reset(os.Stdout)
	_, err = os.Stdout.Write(appendFrame(nil, kindEnded, []byte(line[:min(len(line), maxRuleText)])))
	return err
}

// compile reads the memory limit and the code, and compiles that.
func (r *runner) compile() error {
	_, limit, err := readFrame(r.in, maxFrame)
	if err != nil {
		return err
	}
	memory, err := strconv.ParseInt(string(limit), 10, 64)
	if err != nil {
		return err
	}
	_, code, err := readFrame(r.in, math.MaxInt32)
	if err != nil {
		return err
	}
	if err := checkCompiler(); err != nil {
		return err
	}
	ctx := context.Background()
	// There is no WithCloseOnContextDone: its checks cost 11 times the CPU and miss recursion.
	r.runtime = wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler().
		WithMemoryLimitPages(uint32(memory/pageSize)).WithDebugInfoEnabled(false))
	if _, err := wasi_snapshot_preview1.Instantiate(ctx, r.runtime); err != nil {
		return err
	}
	if r.compiled, err = r.runtime.CompileModule(ctx, code); err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	if r.compiled.ExportedFunctions()["_start"] == nil {
		return errors.New("it is not a WASI preview 1 command: it exports no _start")
	}
	runtime.GOMAXPROCS(1) // only one instance runs at a time
	debug.FreeOSMemory()  // of the compiler
	return nil
}

// checkCompiler returns an error if this process may not run compiled code. We do not fall back to wazero's
// interpreter, which is 60 times slower.
func checkCompiler() error {
	if runtime.GOARCH != "amd64" && runtime.GOARCH != "arm64" {
		return errors.New("WebAssembly needs amd64 or arm64; use command")
	}
	page, err := unix.Mmap(-1, 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	defer unix.Munmap(page)
	if err := unix.Mprotect(page, unix.PROT_READ|unix.PROT_EXEC); err != nil {
		return fmt.Errorf("the system forbids compiled code (mprotect: %w); for MemoryDenyWriteExecute=yes, copy "+
			"/usr/share/doc/sluice/examples/wasm.conf to /etc/systemd/system/sluice.service.d/ and restart", err)
	}
	return nil
}

// An instance is a running guest. It is a coroutine, which is suspended whenever it has read all its input.
type instance struct {
	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	input  io.Reader
	output io.Writer
	err    error // why it has ended

	memories [][]byte
}

func (r *runner) newInstance() *instance {
	i := &instance{}
	i.resume, i.stop = iter.Pull(func(yield func(struct{}) bool) {
		i.yield = yield
		i.err = i.run(r)
	})
	return i
}

// feed runs the guest until it has read input and waits for more. It returns an error if the guest ends.
func (i *instance) feed(input io.Reader, output io.Writer) error {
	i.input, i.output = input, output
	if _, waits := i.resume(); !waits {
		return i.err
	}
	return nil
}

// run runs the guest to its end, which is always an error. It gets no files, no sockets and no environment.
func (i *instance) run(r *runner) error {
	defer func() {
		for _, m := range i.memories {
			_ = unix.Munmap(m)
		}
	}()
	ctx := experimental.WithMemoryAllocator(context.Background(), i)
	guest, err := r.runtime.InstantiateModule(ctx, r.compiled, wazero.NewModuleConfig().
		WithName("").WithArgs(r.name).WithStartFunctions().
		WithStdin(i).WithStdout(i).WithStderr(os.Stderr).
		WithSysWalltime().WithSysNanotime().WithSysNanosleep().WithRandSource(rand.Reader))
	if err != nil {
		return err
	}
	defer guest.Close(ctx)
	if _, err := guest.ExportedFunction("_start").Call(ctx); err != nil {
		return err
	}
	return errors.New("its main function has returned")
}

// Read is the guest's standard input.
func (i *instance) Read(p []byte) (int, error) {
	for {
		if n, err := i.input.Read(p); n > 0 || err != io.EOF || len(p) == 0 {
			return n, nil
		}
		if !i.yield(struct{}{}) {
			// A guest could ignore the end of its input. wazero turns the panic into an error of Call.
			panic("the instance is stopped")
		}
	}
}

// Write is the guest's standard output.
func (i *instance) Write(p []byte) (int, error) { return i.output.Write(p) }

// Allocate implements experimental.MemoryAllocator. Mapped memory grows without a copy, costs only what the guest
// touches, and goes back to the system as soon as the instance ends.
func (i *instance) Allocate(_, limit uint64) experimental.LinearMemory {
	m, err := unix.Mmap(-1, 0, int(max(limit, 1)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		panic(os.NewSyscallError("mmap", err)) // the worker ends, and is replaced
	}
	i.memories = append(i.memories, m)
	return mapped(m)
}

type mapped []byte

func (m mapped) Reallocate(size uint64) []byte {
	if size > uint64(len(m)) {
		return nil
	}
	return m[:size:size]
}

// Free does nothing: run unmaps the memory, also of a guest that failed to start.
func (mapped) Free() {}

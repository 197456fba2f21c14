package plugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The limits of a worker's start, for which a reload waits. Tests change them.
var (
	// helloWait is how long a module may take for its hello: 10 s.
	helloWait = 10 * time.Second
	// compileWait is how long WebAssembly may take to compile before that: 30 s. A small Go program needs 3 s
	// of CPU for each worker, and a pod may have a fraction of a core. A hand-over allows 60 s in all.
	compileWait = 30 * time.Second
)

// A worker is one process of a module. It has one message at a time.
type worker struct {
	wasm     bool
	process  *os.Process
	in, out  *os.File // our ends of its standard input and output
	reader   *bufio.Reader
	exited   chan struct{}    // closed when the process has been reaped
	state    *os.ProcessState // how it ended; set before exited is closed
	returned chan error       // gets what it did wrong, or nil, when a message gives it back
}

// errInstance means that a WebAssembly instance has ended, but its worker can take the next message.
var errInstance = fmt.Errorf("%w: its instance has ended", errExit)

// spawn starts a process for a module. stderr may be nil.
func spawn(s *Settings, stderr io.Writer) (*worker, error) {
	var cmd *exec.Cmd
	if s.Wasm != nil {
		// This path leads to the running program even if an upgrade has replaced its file.
		cmd = &exec.Cmd{Path: "/proc/self/exe", Args: []string{"sluice", workerFlag, s.Name}}
	} else {
		cmd = exec.Command(s.Command[0], s.Command[1:]...)
	}
	cmd.Env, cmd.Stderr = []string{}, stderr
	cmd.WaitDelay = time.Second // for a descendant that has left the group and keeps stderr open
	// A group of its own lets us end its children too, and keeps Ctrl-C from it while mail drains.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	out, stdout, err := os.Pipe()
	if err != nil {
		in.Close()
		return nil, err
	}
	defer stdout.Close()
	cmd.Stdin, cmd.Stdout = stdin, stdout
	// Go opens all files with close-on-exec, but whoever started us may have left others open. Linux 5.11 and later.
	_ = unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)

	w := &worker{wasm: s.Wasm != nil, in: in, out: out, reader: bufio.NewReader(out), exited: make(chan struct{}), returned: make(chan error, 1)}
	started := make(chan error)
	go w.parent(cmd, started)
	if err := <-started; err != nil {
		in.Close()
		out.Close()
		return nil, err
	}
	return w, nil
}

// parent starts the process and reaps it. It keeps its thread meanwhile, because Linux sends Pdeathsig when
// the thread ends that started a process.
func (w *worker) parent(cmd *exec.Cmd, started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		started <- err
		return
	}
	w.process = cmd.Process
	pid := cmd.Process.Pid
	// With a limit of 0 the kernel would still start a handler behind a pipe (core(5)). This fails if the hard
	// limit is 0 already.
	_ = unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{Cur: 1, Max: 1}, nil)
	started <- nil
	// Until the process is reaped, no other group can get its id.
	err := error(unix.EINTR)
	for err == unix.EINTR {
		err = unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil)
	}
	if err == nil {
		_ = unix.Kill(-pid, unix.SIGKILL)
	}
	_ = cmd.Wait()
	w.state = cmd.ProcessState
	close(w.exited)
}

// kill ends the process and waits for that. A call that reads or writes returns.
func (w *worker) kill() {
	_ = w.process.Kill()
	<-w.exited
	w.in.Close()
	w.out.Close()
}

// wasTerminated ends a worker that has failed, and reports whether SIGTERM had ended it before. That is no fault of
// the module: systemd signals all processes of a service at once, while the proxy still finishes its messages.
func (w *worker) wasTerminated() bool {
	if w.wasm { // it ignores the signal, and may have lost only an instance
		return false
	}
	w.kill()
	if w.state == nil {
		return false
	}
	status := w.state.Sys().(syscall.WaitStatus)
	// Java and shells report the signal in their exit status.
	return status.Signal() == syscall.SIGTERM || status.ExitStatus() == 128+int(syscall.SIGTERM)
}

// greet exchanges hellos. It kills the worker if that fails, or if ctx ends first.
func (w *worker) greet(ctx context.Context, s *Settings) (*hello, error) {
	spare := context.AfterFunc(ctx, w.kill)
	var frames [][]byte
	compiling, wait := w.wasm, helloWait
	if w.wasm {
		wait = compileWait
		memory := appendFrame(nil, "memory", strconv.AppendInt(nil, s.Memory, 10))
		frames = [][]byte{appendHead(memory, "wasm", len(s.Wasm)), s.Wasm, appendFrame(nil, "input", encodeHello(s))}
	} else {
		frames = [][]byte{encodeHello(s)}
	}
	_ = w.limit(wait)   // it fails only after kill
	_ = w.write(frames) // if the worker has ended, what it wrote says why
	content, err := readUntil(w.reader, "hello", func(kind string, content []byte) error {
		if w.wasm && kind == kindEnded {
			return errors.New(printable(content))
		}
		if compiling && kind == kindCompiled {
			compiling = false
			return w.limit(helloWait)
		}
		return nil
	})
	var h *hello
	if err == nil {
		h, err = parseHello(s.Name, content)
	}
	if spare() && err == nil {
		return h, nil
	}
	w.kill()
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.Is(err, os.ErrDeadlineExceeded) && compiling:
		return nil, fmt.Errorf("not compiled in %s; it needs more CPU, or fewer workers", compileWait)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, fmt.Errorf("no hello in %s; does it flush its output?", helloWait)
	case err == io.EOF || err == io.ErrUnexpectedEOF:
		return nil, fmt.Errorf("it ended before its hello (%s)", w.state)
	}
	return nil, err
}

// limit bounds all reading and writing from now on.
func (w *worker) limit(d time.Duration) error {
	deadline := time.Now().Add(d)
	return errors.Join(w.in.SetWriteDeadline(deadline), w.out.SetReadDeadline(deadline))
}

func (w *worker) write(frames [][]byte) error {
	for _, b := range frames {
		if _, err := w.in.Write(b); err != nil {
			return err
		}
	}
	return nil
}

// exchange sends the frames of a message, and passes those of the answer to each. Its error wraps one of faults.
func (w *worker) exchange(tenant string, frames [][]byte, limit time.Duration, each func(string, []byte) error) (err error) {
	defer func() {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = fmt.Errorf("%w: no answer in %s", errDeadline, limit)
		} else if err != nil && faultOf(err) == nil {
			err = fmt.Errorf("%w: %v", errExit, err)
		}
	}()
	if err := w.limit(limit); err != nil {
		return err
	}
	if w.wasm {
		size := 0
		for _, b := range frames {
			size += len(b)
		}
		frames = append([][]byte{appendHead(appendFrame(nil, "tenant", []byte(tenant)), "input", size)}, frames...)
	}
	if err := w.write(frames); err != nil {
		return err
	}
	_, err = readUntil(w.reader, "end", func(kind string, content []byte) error {
		if w.wasm && kind == kindEnded {
			return fmt.Errorf("%w: %s", errInstance, printable(content))
		}
		return each(kind, content)
	})
	if err == nil && !w.isInStep() {
		return errOutOfStep
	}
	return err
}

var errOutOfStep = fmt.Errorf("%w: it wrote after its end, or before it had read ours", errFrame)

// isInStep reports whether both pipes are empty, as they must be between messages. Otherwise the answer about
// one message could be taken for that about the next.
func (w *worker) isInStep() bool {
	return w.reader.Buffered() == 0 && isEmpty(w.out) && isEmpty(w.in)
}

func isEmpty(pipe *os.File) (empty bool) {
	raw, err := pipe.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) {
		n, err := unix.IoctlGetUint32(int(fd), unix.TIOCINQ) // FIONREAD
		empty = err == nil && n == 0
	})
	return empty
}

// faultOf returns the one of faults that err wraps, or nil.
func faultOf(err error) error {
	for _, f := range faults {
		if errors.Is(err, f) {
			return f
		}
	}
	return nil
}

// printable returns a text from a worker without control characters.
func printable(b []byte) string {
	quoted := strconv.Quote(string(b[:min(len(b), maxRuleText)]))
	return quoted[1 : len(quoted)-1]
}

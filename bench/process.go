package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// stopWait is how long a process may take to end after SIGTERM: 10 s, more than any peer
	// needs once its connections are closed.
	stopWait = 10 * time.Second
	// startWait is how long a peer may take until it accepts connections: 90 s. rspamd needs
	// about 5 s, and several times that on a busy machine.
	startWait = 90 * time.Second
	// clockTick is the unit of CPU times in /proc/PID/stat: 10 ms, since USER_HZ is 100 on
	// all Linux systems on which Go runs.
	clockTick = 10 * time.Millisecond
)

// A process is one that the harness has started and must stop. It leads its own process group,
// by which its children can be found.
type process struct {
	name string
	log  string // file for its output

	cmd        *exec.Cmd
	done       chan struct{} // closed when it has ended
	successors atomic.Bool   // whether processes of its group may outlive it, as after a hand-over
}

// startProcess starts argv in dir, with its output in dir/name.log.
func startProcess(dir, name string, argv ...string) (*process, error) {
	p := &process{name: name, log: filepath.Join(dir, name+".log"), done: make(chan struct{})}
	out, err := os.OpenFile(p.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer out.Close() // the child has its own copy
	p.cmd = exec.Command(argv[0], argv[1:]...)
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = dir, out, out
	// Pdeathsig kills the process if the harness itself is killed.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go p.wait()
	return p, nil
}

func (p *process) wait() {
	p.cmd.Wait() //nolint:errcheck // the log shows why it ended
	close(p.done)
}

func (p *process) pid() int { return p.cmd.Process.Pid }

func (p *process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// signal sends s to the process alone.
func (p *process) signal(s syscall.Signal) error { return syscall.Kill(p.pid(), s) }

// kill kills the process and its children, and waits for the process.
func (p *process) kill() {
	syscall.Kill(-p.pid(), syscall.SIGKILL) //nolint:errcheck // gone already is fine
	<-p.done
}

// stop sends SIGTERM to the process. After stopWait it kills it, and its children in any case.
func (p *process) stop() {
	if p.ended() {
		if p.successors.Load() { // the group's id is not reused while a member lives
			syscall.Kill(-p.pid(), syscall.SIGKILL) //nolint:errcheck // none left is fine
		}
		return
	}
	p.signal(syscall.SIGTERM) //nolint:errcheck // gone already is fine
	select {
	case <-p.done:
	case <-time.After(stopWait):
	}
	p.kill()
}

// tail returns the last 2,000 octets of the process's output, for error texts.
func (p *process) tail() string {
	b, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(b[max(0, len(b)-2000):]))
}

// waitAccepting waits until address accepts connections.
func (p *process) waitAccepting(ctx context.Context, address string) error {
	deadline := time.Now().Add(startWait)
	for {
		conn, err := net.DialTimeout("tcp", address, time.Second)
		if err == nil {
			return conn.Close()
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case p.ended():
			return fmt.Errorf("%s exited at once:\n%s", p.name, p.tail())
		case time.Now().After(deadline):
			return fmt.Errorf("%s does not accept connections after %v:\n%s", p.name, startWait, p.tail())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// A procStat has some of the fields of /proc/PID/stat.
type procStat struct {
	pid, parent, group int
	zombie             bool          // ended, but not reaped
	busy               bool          // it runs, or waits for a processor or a disk
	cpu                time.Duration // of the process and its reaped children
}

// parseStat parses a line of /proc/PID/stat. The command in it is in parentheses, and may itself
// contain spaces and parentheses (proc(5)).
func parseStat(line string) (procStat, error) {
	open, end := strings.IndexByte(line, '('), strings.LastIndexByte(line, ')')
	if open < 0 || end < open {
		return procStat{}, errors.New("stat line without a command")
	}
	f := strings.Fields(line[end+1:]) // f[0] is field 3 of proc(5)
	if len(f) < 15 {
		return procStat{}, errors.New("stat line too short")
	}
	var n [7]int
	for i, text := range []string{strings.TrimSpace(line[:open]), f[1], f[2], f[11], f[12], f[13], f[14]} {
		var err error
		if n[i], err = strconv.Atoi(text); err != nil {
			return procStat{}, fmt.Errorf("stat line: %w", err)
		}
	}
	return procStat{n[0], n[1], n[2], f[0] == "Z", f[0] == "R" || f[0] == "D", time.Duration(n[3]+n[4]+n[5]+n[6]) * clockTick}, nil
}

// family returns the process root, the members of its process group, and the descendants of all
// of these.
func family(all []procStat, root int) []procStat {
	in := map[int]bool{root: true}
	for grown := true; grown; {
		grown = false
		for _, s := range all {
			if !in[s.pid] && (in[s.parent] || s.group == root) {
				in[s.pid], grown = true, true
			}
		}
	}
	var members []procStat
	for _, s := range all {
		if in[s.pid] {
			members = append(members, s)
		}
	}
	return members
}

// processes returns all processes of the machine. It omits those that end while it reads.
func processes() ([]procStat, error) { return readStats("/proc/[0-9]*/stat") }

func readStats(pattern string) ([]procStat, error) {
	files, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	var all []procStat
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			continue // the process has ended
		}
		s, err := parseStat(string(b))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all = append(all, s)
	}
	return all, nil
}

// cpu returns the CPU time of the process and all its descendants so far. The time of a reaped
// child is part of its parent's, so nothing is counted twice.
func (p *process) cpu() (time.Duration, error) {
	all, err := processes()
	if err != nil {
		return 0, err
	}
	var sum time.Duration
	for _, s := range family(all, p.pid()) {
		sum += s.cpu
	}
	return sum, nil
}

// rss returns the resident memory of the process without its children, in octets.
func (p *process) rss() (int64, error) { return p.memory("VmRSS") }

// peakRSS returns the peak of rss.
func (p *process) peakRSS() (int64, error) { return p.memory("VmHWM") }

func (p *process) memory(field string) (int64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid()))
	if err != nil {
		return 0, err
	}
	return parseStatus(string(b), field)
}

// parseStatus returns a size from /proc/PID/status, in octets.
func parseStatus(status, field string) (int64, error) {
	for line := range strings.SplitSeq(status, "\n") {
		if rest, ok := strings.CutPrefix(line, field+":"); ok {
			n, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(rest, "kB")), 10, 64)
			return n << 10, err
		}
	}
	return 0, fmt.Errorf("status without %s", field)
}

// freeAddress returns a loopback address on which nothing listens, and which no connection takes before its program starts.
func freeAddress() (string, error) {
	free, err := lastingPorts(1)
	if err != nil {
		return "", err
	}
	return free[0], nil
}

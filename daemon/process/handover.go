package process

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"sluice/cluster"
	"sluice/internal/version"
)

// handoverVariable is the environment variable with the list of sockets for the new process. Its
// name has no double underscore, so it is not taken for a setting.
const handoverVariable = "SLUICE_HANDOVER"

// handoverWait is how long the new process may take to start. The old one serves until then.
const handoverWait = 60 * time.Second

// UpgradeFailed is the status that systemd gets when the old process serves on. Setup reads it there.
const UpgradeFailed = "Live upgrade failed"

// The processes exchange lines over a socket pair. First the old one sends a legacy as JSON.
const (
	// handoverKnows is what the new process sends when it has all data of the old one. It asks for the
	// ports of the cluster.
	handoverKnows = "knows\n"
	// handoverYours is the old process's reply when these ports are free.
	handoverYours = "yours\n"
	// handoverReady is what the new process sends when it serves.
	handoverReady = "ready\n"
)

// A legacy is what the old process sends first. Without it, the new one cannot get the other data.
type legacy struct {
	Secrets [][]byte `json:"secrets"` // keys of the data
}

// firstInherited is the descriptor of the first listening socket in the new process. After the last one
// follow the socket for lines and the one for the cluster's data.
const firstInherited = 3

// HandOver starts the program again with the same arguments and the listening sockets. It returns the new
// process's id once that process serves. No connection is refused meanwhile. part must release the ports of the
// cluster.
//
// It does not use os/exec, which makes the sockets blocking for both processes, so that our Accept could not
// be interrupted.
func HandOver(executable string, args []string, sockets []*Socket, d *cluster.Peer, part func()) (pid int, err error) {
	pid, talk, err := startSuccessor(executable, args, sockets, d)
	if err != nil {
		return 0, err
	}
	defer talk.Close()
	return pid, awaitReady(pid, talk, part)
}

// startSuccessor starts the new process. talk is our end of the socket for lines. We close the other
// end: if it stayed open here, we would not notice the new process's death.
func startSuccessor(executable string, args []string, sockets []*Socket, d *cluster.Peer) (pid int, talk net.Conn, err error) {
	files := []uintptr{0, 1, 2}
	defer func() {
		for _, fd := range files[firstInherited:] {
			_ = unix.Close(int(fd))
		}
	}()
	for _, s := range sockets {
		fd, err := duplicate(s)
		if err != nil {
			return 0, nil, fmt.Errorf("duplicate socket %s: %w", s.Name, err)
		}
		files = append(files, uintptr(fd))
	}
	var ours [2]net.Conn
	for i := range ours {
		conn, theirs, err := socketPair()
		if err != nil {
			return 0, nil, err
		}
		ours[i], files = conn, append(files, uintptr(theirs))
		defer func() {
			if pid == 0 {
				conn.Close()
			}
		}()
	}
	if err := json.NewEncoder(ours[0]).Encode(legacy{d.Secrets()}); err != nil {
		return 0, nil, err
	}
	list, err := json.Marshal(sockets)
	if err != nil {
		return 0, nil, err
	}
	pid, err = syscall.ForkExec(executable, append([]string{executable}, args...), &syscall.ProcAttr{
		Env:   append(withoutInheritance(os.Environ()), handoverVariable+"="+string(list)),
		Files: files,
	})
	if err != nil {
		return 0, nil, fmt.Errorf("start %s: %w", executable, err)
	}
	go attachSuccessor(d, ours[1]) // ends with either process
	return pid, ours[0], nil
}

// attachSuccessor shares the data with the new process from that process's first octet on. Attach gives up a peer
// that is silent for 5 s, but a start takes longer if it compiles modules or loads many tenants.
func attachSuccessor(d *cluster.Peer, conn net.Conn) {
	r := bufio.NewReader(conn)
	if _, err := r.Peek(1); err != nil {
		conn.Close()
		return
	}
	_ = d.Attach(peekedConn{conn, r}) // the new process logs an error
}

// A peekedConn is a connection whose first octets are in a buffer.
type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.r.Read(p) }

// socketPair returns the two ends of a connection, the second for another process.
func socketPair() (ours net.Conn, theirs int, err error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, 0, os.NewSyscallError("socketpair", err)
	}
	f := os.NewFile(uintptr(pair[0]), "pair")
	defer f.Close()
	ours, err = net.FileConn(f)
	return ours, pair[1], err
}

// duplicate returns a second descriptor of a socket. The caller must close it.
func duplicate(s *Socket) (fd int, err error) {
	raw, err := s.SyscallConn()
	if err != nil {
		return -1, err
	}
	controlErr := raw.Control(func(own uintptr) {
		fd, err = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 0)
	})
	return fd, errors.Join(controlErr, err)
}

// withoutInheritance returns environ without the variables of systemd and of a hand-over to us.
func withoutInheritance(environ []string) []string {
	var kept []string
	for _, v := range environ {
		switch name, _, _ := strings.Cut(v, "="); name {
		case handoverVariable, "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "WATCHDOG_PID":
		default:
			kept = append(kept, v)
		}
	}
	return kept
}

var errNotReady = errors.New("the new process ended before it was ready")

// awaitReady waits until the new process serves, and releases the ports of the cluster for it. On
// an error it kills the new process, so that two do not serve for good.
func awaitReady(pid int, talk net.Conn, part func()) error {
	child, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	_ = talk.SetReadDeadline(time.Now().Add(handoverWait))
	words := bufio.NewReader(talk)
	for {
		word, err := words.ReadString('\n')
		switch {
		case word == handoverKnows:
			part()
			_, _ = io.WriteString(talk, handoverYours) // an error shows at the next read
			continue
		case word == handoverReady:
			go func() { _, _ = child.Wait() }() // avoids a zombie
			return nil
		}
		_ = child.Kill()
		_, _ = child.Wait()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("the new process was not ready in %s", handoverWait)
		}
		return errNotReady
	}
}

// An Inheritance is what an old process, or systemd, passed to this one.
type Inheritance struct {
	Sockets   []*Socket
	Secrets   [][]byte
	talk      *os.File // nil: there is no old process
	words     *bufio.Reader
	knowledge net.Conn // for the cluster's data
}

// Inherit returns what an old process passed to this one, or else the sockets from systemd.
func Inherit() (Inheritance, error) {
	text := os.Getenv(handoverVariable)
	if text == "" {
		sockets, err := systemdSockets()
		return Inheritance{Sockets: sockets}, err
	}
	os.Unsetenv(handoverVariable)
	var h Inheritance
	var list []*Socket
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		return h, fmt.Errorf("read %s: %w", handoverVariable, err)
	}
	for i, named := range list {
		s, err := socketFromFile(os.NewFile(uintptr(firstInherited+i), named.Name))
		if err != nil {
			return h, fmt.Errorf("take over socket %s: %w", named.Name, err)
		}
		s.Name, s.Address = named.Name, named.Address
		h.Sockets = append(h.Sockets, s)
	}
	fd := firstInherited + len(list)
	syscall.CloseOnExec(fd)
	h.talk = os.NewFile(uintptr(fd), "talk")
	h.words = bufio.NewReader(h.talk)
	line, err := h.words.ReadBytes('\n')
	var l legacy
	if err := cmp.Or(err, json.Unmarshal(line, &l)); err != nil {
		return h, fmt.Errorf("take over from the older process: %w", err)
	}
	h.Secrets = l.Secrets
	f := os.NewFile(uintptr(fd+1), "knowledge")
	defer f.Close()
	h.knowledge, err = net.FileConn(f)
	return h, err
}

// TakesOver reports whether there is an old process.
func (h Inheritance) TakesOver() bool { return h.talk != nil }

// ErrDeclined means that this process has to end, and leave everything to the old one.
var ErrDeclined = errors.New("the live upgrade is declined")

// Learn gets the data of the old process, and waits until it has released the ports of the cluster. If that process is
// too old, Learn does not ask for the ports, and returns ErrDeclined.
func (h Inheritance) Learn(d *cluster.Peer) error {
	if !h.TakesOver() {
		return nil
	}
	err := d.Attach(h.knowledge)
	for _, old := range d.Members()[1:] { // d does not run yet, so it knows no other pod
		if version.IsBeforePrevious(old.Version) {
			return fmt.Errorf("%w: the running Sluice is %s, and only %s or later can hand over to this version. Restart Sluice instead",
				ErrDeclined, old.Version, version.Previous)
		}
	}
	if _, gone := io.WriteString(h.talk, handoverKnows); gone == nil {
		_, _ = h.words.ReadString('\n') // an error means that the old process has died
	}
	return err
}

// Confirm tells the old process that this one serves.
func (h Inheritance) Confirm() error {
	if h.talk == nil {
		return nil
	}
	defer h.talk.Close()
	_, err := io.WriteString(h.talk, handoverReady)
	return err
}

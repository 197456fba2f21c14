package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// In this test each pod is a process of its own, so that it can be killed. Each sees new triplets
// all the time, and writes a line when the other pods have confirmed one. A triplet whose line the
// test has read must never be forgotten.

// podVariable makes the test binary run as a pod. Its value has the addresses of the other pods.
const podVariable = "SLUICE_TEST_POD"

func TestMain(m *testing.M) {
	if others, ok := os.LookupEnv(podVariable); ok {
		runPod(others)
		return
	}
	os.Exit(m.Run())
}

// runPod runs a pod until SIGTERM, or until standard input ends.
func runPod(others string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	p := New(Config{Address: "127.0.0.1:0", Peers: strings.Fields(others), Secrets: [][]byte{testSecret}, Log: log})
	if !strings.Contains(others, " ") {
		p.searchTime = 0 // there is no other pod
	}
	var running sync.WaitGroup
	running.Go(func() {
		if err := p.Run(ctx); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	})
	for range time.Tick(time.Millisecond) {
		if p.Ready() == nil {
			break
		}
	}
	var out sync.Mutex
	say := func(format string, values ...any) {
		out.Lock()
		defer out.Unlock()
		fmt.Printf(format+"\n", values...)
	}
	say("ready %s", p.Members()[0].Address)
	for range 2 {
		running.Go(func() {
			for range time.Tick(5 * time.Millisecond) {
				if ctx.Err() != nil {
					return
				}
				n := rand.Int()
				p.FirstSeen(context.Background(), triplet(n))
				if p.nodes.haveAll() {
					say("%d", n)
				}
			}
		})
	}
	go func() {
		missing := 0
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			if n, err := strconv.Atoi(lines.Text()); err != nil {
				say("missing %d", missing)
				missing = 0
			} else if _, ok := p.tables.greylist.get(p.clock.moment(), p.secrets[0].subject(greylistKind, triplet(n))); !ok {
				missing++
			}
		}
		stop()
	}()
	running.Wait()
}

// haveAll reports whether all other pods have all changes of this one. On a busy machine FirstSeen
// may return before that.
func (a *nodes) haveAll() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	there := 0
	for _, n := range a.byName {
		if len(n.streams) == 0 {
			continue
		}
		if there++; n.confirmed < a.last() {
			return false
		}
	}
	return there > 0
}

// A process is a pod that the test has started.
type process struct {
	command *exec.Cmd
	in      io.WriteCloser
	ready   chan string // its address
	missing chan int
	ended   chan struct{}

	mu        sync.Mutex // guards confirmed
	confirmed []int
}

func startProcess(t *testing.T, others []*process, addresses map[*process]string) *process {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	known := []string{"127.0.0.1:9"} // discard: nobody listens
	for _, o := range others {
		known = append(known, addresses[o])
	}
	p := &process{command: exec.Command(program), ready: make(chan string, 1), missing: make(chan int, 1), ended: make(chan struct{})}
	p.command.Env = append(os.Environ(), podVariable+"="+strings.Join(known, " "))
	p.command.Stderr = os.Stderr
	if p.in, err = p.command.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := p.command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.command.Start(); err != nil {
		t.Fatal(err)
	}
	go p.listen(out)
	t.Cleanup(func() { p.end(syscall.SIGKILL) })
	select {
	case addresses[p] = <-p.ready:
	case <-time.After(loopTime):
		t.Fatal("a pod does not become ready")
	}
	return p
}

func (p *process) listen(out io.Reader) {
	defer close(p.ended)
	r := bufio.NewReader(out)
	for {
		line, err := r.ReadString('\n') // an incomplete line does not count
		if err != nil {
			_ = p.command.Wait()
			return
		}
		word, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch word {
		case "ready":
			p.ready <- value
		case "missing":
			n, _ := strconv.Atoi(value)
			p.missing <- n
		default:
			n, _ := strconv.Atoi(word)
			p.mu.Lock()
			p.confirmed = append(p.confirmed, n)
			p.mu.Unlock()
		}
	}
}

// lacks returns how many of these triplets the pod does not know.
func (p *process) lacks(triplets []int) int {
	for _, n := range triplets {
		fmt.Fprintln(p.in, n)
	}
	fmt.Fprintln(p.in, "how many")
	select {
	case n := <-p.missing:
		return n
	case <-p.ended:
		return len(triplets)
	}
}

// end sends a signal and waits until the process has ended.
func (p *process) end(how syscall.Signal) {
	_ = p.command.Process.Signal(how)
	<-p.ended
}

// TestKilled kills and stops pods under load, and starts others in their place. Every triplet that
// one of them had confirmed must then be known to all.
func TestKilled(t *testing.T) {
	smtptest.Long(t)
	var pods, all []*process
	addresses := map[*process]string{}
	start := func() {
		p := startProcess(t, pods, addresses)
		pods, all = append(pods, p), append(all, p)
	}
	for range 5 {
		start()
	}
	chance := smtptest.Chance(t)
	for range 4 {
		for _, how := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			i := chance.IntN(len(pods))
			pods[i].end(how)
			pods = slices.Delete(pods, i, i+1)
			start()
		}
	}
	var confirmed []int
	for _, p := range all {
		p.mu.Lock()
		confirmed = append(confirmed, p.confirmed...)
		p.mu.Unlock()
	}
	for _, p := range pods {
		// Changes that a killed pod had sent to only some of the others soon reach all.
		smtptest.Await(t, loopTime, "pod that knows all", func() bool { return p.lacks(confirmed) == 0 })
	}
	if len(confirmed) < 100 {
		t.Errorf("only %d triplets were confirmed", len(confirmed))
	}
}

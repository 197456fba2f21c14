package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"sluice/daemon/assemble"
	"sluice/daemon/process"
)

// flushWait is how long a stop may take to write the queued lines of the log: 1 s.
const flushWait = time.Second

// ErrCut means that a second signal has ended the process without waiting for its sessions.
var ErrCut = errors.New("stopped at once")

// errStoppedServing means that an accept loop ended without a stop.
var errStoppedServing = errors.New("a listener stopped accepting")

// CatchSignals returns a channel with signals that must not end the process during its start. A reload or
// hand-over that they request is done once the process serves.
func CatchSignals() chan os.Signal {
	signals := make(chan os.Signal, 4) // room for more while one is handled
	signal.Notify(signals, syscall.SIGHUP, syscall.SIGUSR2)
	signal.Ignore(syscall.SIGPIPE) // mail goes on without a reader of the log
	return signals
}

// Serve runs until a signal or ctx ends it, or a listener fails.
func (p *Proxy) Serve(ctx context.Context) error {
	signals := p.options.Signals
	if signals == nil {
		signals = CatchSignals()
	}
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)

	background, stopBackground := context.WithCancel(ctx)
	defer stopBackground()
	var running sync.WaitGroup
	listeners := p.mailListeners()
	failed := make(chan error, len(listeners)+1) // one for each sender
	admin := p.serveWeb(assemble.AdminSocket, p.adminHandler(), slog.LevelWarn)
	people := p.serveWeb(assemble.ConsoleSocket, p.console, slog.LevelDebug)
	challenges := p.serveWeb(assemble.ACMESocket, http.HandlerFunc(p.certificates.serveChallenge), slog.LevelDebug)
	entered := make(chan error, 1)
	running.Go(func() { entered <- p.enter(background, &running, func(err error) { failed <- err }) })
	running.Go(func() { process.CollectIdle(background) })
	go process.Watchdog(background, p.alive)

	err := p.await(ctx, signals, failed, admin, entered, func() {
		for _, l := range listeners {
			running.Go(func() { failed <- p.server.Serve(l) })
		}
		close(p.serving)
		p.announce()
	})
	if err == ErrCut || errors.Is(err, process.ErrDeclined) {
		return err // at once, without waiting for anything or storing anything
	}
	admin.stop()
	people.stop()
	challenges.stop()
	process.CloseSockets(p.sockets)
	stopBackground()
	running.Wait()
	p.stopServices()
	return err
}

// announce reports that the process is ready, to the log, the old process and systemd.
func (p *Proxy) announce() {
	var names []string
	for _, s := range p.sockets {
		if s.Name == assemble.ConsoleSocket {
			continue // see announceConsole
		}
		if s.Name == assemble.AdminSocket {
			p.log.Info("admin: /livez /readyz /metrics", "address", s.Addr().String())
			continue
		}
		if p.site.Config().IsWebSocket(s.Name) {
			p.log.Info("answering the challenges of ACME", "address", s.Addr().String())
			continue
		}
		p.log.Info("listening", "name", s.Name, "address", s.Addr().String(), "certificates", p.certificates.tls[s.Name].Count())
		names = append(names, s.Addr().String())
	}
	p.log.Info("ready; "+p.shelving.promise(),
		"version", p.options.Version, "config", p.site.Config().Hash)
	p.console.announceConsole()
	isSame := haveSameConfig(p.pod.Members())
	p.status.ready.Store(&readiness{Time: time.Now(), SameConfig: isSame})
	p.stores.noteStart(p.from.TakesOver(), isSame, p.lists.keeper)
	p.unready.Store(nil)
	if err := p.from.Confirm(); err != nil {
		p.log.Warn("the older process did not hear that this one is ready", "error", err)
	}
	process.Notify("READY=1\nSTATUS=Listening on " + strings.Join(names, ", "))
}

// await calls open when the process has entered, and handles signals until one ends the process.
func (p *Proxy) await(ctx context.Context, signals chan os.Signal, failed <-chan error, admin *webServer, entered <-chan error, open func()) error {
	soon := false // a hand-over was requested during the start
	for {
		select {
		case err := <-entered:
			if err != nil {
				return err // not by stop, which would tell systemd that the old process's service ends
			}
			entered = nil
			open()
			if soon {
				select {
				case signals <- syscall.SIGUSR2:
				default: // other signals wait already
				}
			}
		case <-ctx.Done():
			return p.stop(signals, p.delay())
		case err := <-failed:
			if err == nil {
				err = errStoppedServing
			}
			_ = p.stop(signals, 0)
			return fmt.Errorf("serve: %w", err)
		case s := <-signals:
			switch s {
			case syscall.SIGHUP:
				_, _ = p.reload() // it logs
			case syscall.SIGUSR2:
				if entered != nil {
					soon = true
				} else if p.giveAway() {
					admin.stop() // so that only the new process answers
					return p.drain(signals)
				}
			default:
				return p.stop(signals, p.delay())
			}
		}
	}
}

func (p *Proxy) delay() time.Duration { return p.site.State().Setup.Shutdown.Delay }

// giveAway hands over to a new process and reports whether that process serves.
func (p *Proxy) giveAway() bool {
	process.Notify("STATUS=Starting the new process")
	pid, err := 0, executableErr
	if err == nil {
		pid, err = process.HandOver(executable, os.Args[1:], p.sockets, p.pod.Peer, p.pod.part)
	}
	if err != nil {
		p.pod.join(func(err error) { p.log.Error("this process is no longer among the pods", "error", err) })
		p.log.Error("hand-over failed; this process serves on", "error", err)
		process.Notify("STATUS=" + process.UpgradeFailed)
		return false
	}
	p.log.Info("handed over", "pid", pid)
	process.Notify(fmt.Sprintf("MAINPID=%d", pid))
	p.notReady("handed over")
	return true
}

// stop ends the process in order: it reports that the process is not ready, accepts new sessions until delay has
// passed, and then waits for the open ones. A second signal ends the process at once.
func (p *Proxy) stop(signals <-chan os.Signal, delay time.Duration) error {
	p.log.Info("stopping", "sessions", p.server.Sessions(), "delay", delay.String())
	p.notReady("stopping")
	process.Notify("STOPPING=1")
	bounds := p.site.State().Setup.Shutdown
	process.Notify(fmt.Sprint("EXTEND_TIMEOUT_USEC=", (delay + bounds.Grace + bounds.Commit + closeTime).Microseconds()))
	if delay > 0 {
		timer := time.NewTimer(delay)
		defer timer.Stop()
		if again := waitForStop(signals, timer.C); again {
			return p.cut()
		}
	}
	return p.drain(signals)
}

// closeTime is what a stop asks of systemd besides the times of shutdown, to hand over what the pod knows: 25 s, as in the chart.
const closeTime = 25 * time.Second

// waitForStop waits for done, and reports whether a stop was requested before that.
func waitForStop[T any](signals <-chan os.Signal, done <-chan T) (again bool) {
	for {
		select {
		case <-done:
			return false
		case s := <-signals:
			if s == syscall.SIGTERM || s == syscall.SIGINT {
				return true
			}
		}
	}
}

// drain closes the listeners and waits for the open sessions.
func (p *Proxy) drain(signals <-chan os.Signal) error {
	p.stopping.Store(true)
	p.server.StopAccepting()
	process.CloseSockets(p.mailSockets())
	bounds := p.site.State().Setup.Shutdown
	ctx, cancel := context.WithTimeout(context.Background(), bounds.Grace+bounds.Commit+drainSlack)
	defer cancel()
	ended := make(chan struct{})
	var err error
	go func() {
		defer close(ended)
		err = p.server.Shutdown(ctx)
	}()
	if again := waitForStop(signals, ended); again {
		return p.cut()
	}
	if err != nil {
		p.log.Warn("some sessions were dropped; their senders keep the messages", "error", err)
	}
	p.log.Info("stopped")
	return nil
}

// drainSlack is the time for the last replies after shutdown.grace and shutdown.commit: 1 s.
const drainSlack = time.Second

// cut ends the process at once. No mail is lost, since senders keep what was not acknowledged (I7).
func (p *Proxy) cut() error {
	p.log.Warn("stopped at once", "sessions", p.server.Sessions())
	return ErrCut
}

func (p *Proxy) mailSockets() []*process.Socket {
	var out []*process.Socket
	for _, s := range p.sockets {
		if !p.site.Config().IsWebSocket(s.Name) {
			out = append(out, s)
		}
	}
	return out
}

// alive reports whether every accept loop works, or was stopped.
func (p *Proxy) alive() bool {
	now := time.Now()
	for _, s := range p.mailSockets() {
		if !p.stopping.Load() && !s.Alive(now) {
			return false
		}
	}
	return true
}

// executable is the program for a hand-over. Its path is read at the start, since the file may be replaced later.
var executable, executableErr = os.Executable()

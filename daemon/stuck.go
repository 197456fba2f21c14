package daemon

import (
	"context"
	"log/slog"
	"os"
	"syscall"
	"time"

	"sluice/internal/cpulimit"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

const (
	// stuckEvery is how often the process looks for stuck scans: every 2 s.
	stuckEvery = 2 * time.Second
	// replaceEvery is the pause after an attempt to replace the process: 5 min. One fails if the configuration on the disk is faulty.
	replaceEvery = 5 * time.Minute
	// leastUptime is how long a process lives before a stuck scan fails /livez: 10 min. Kubernetes waits ever longer before
	// it restarts a container that has not run that long, so a stranger could keep all pods down.
	leastUptime = 10 * time.Minute
)

// watchStuck reports scans that do not end, as only a new process frees their processors and memory. Under systemd it begins
// a live upgrade. Elsewhere the end of this process might end the new one too.
func watchStuck(ph *phase, log *slog.Logger) service {
	return service{
		run: ph.whileServing(func(ctx context.Context) {
			for pause := stuckEvery; pace.Sleep(ctx, pause); {
				pause = stuckEvery
				n := cpulimit.CountStuck()
				if n == 0 || ph.stopping.Load() {
					continue
				}
				pause = replaceEvery
				if !isSystemdService() {
					log.Error("a scan does not end; restart Sluice", "scans", n)
					continue
				}
				log.Error("a scan does not end; a new process takes over", "scans", n)
				_ = syscall.Kill(os.Getpid(), syscall.SIGUSR2)
			}
		}),
		problems: func() []problem.Problem {
			if cpulimit.CountStuck() == 0 {
				return nil
			}
			return []problem.Problem{{
				Code:   problem.ScanStuck,
				What:   "Reading a message does not end, and keeps a processor and memory from other mail",
				Remedy: "Restart Sluice, and report the fault. The log names the message. See docs/limits.md#time-for-a-message.",
			}}
		},
	}
}

// isSystemdService reports whether systemd follows this process to its successor. Podman can pass systemd's socket into a
// container, whose first process must not end.
func isSystemdService() bool { return os.Getenv("NOTIFY_SOCKET") != "" && os.Getpid() != 1 }

// wantsRestart reports whether /livez fails because of stuck scans.
func wantsRestart(stuck int, uptime time.Duration) bool { return stuck > 0 && uptime >= leastUptime }

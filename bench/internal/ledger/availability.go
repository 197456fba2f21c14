package ledger

import (
	"context"
	"fmt"
	"slices"
	"syscall"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/nameserver"
	"sluice/bench/internal/process"
	"sluice/bench/internal/traffic"
)

// An mxHost is a pod that senders know by an MX record, so they try it whether it runs or not.
type mxHost struct {
	*lab.Pod
	env     *lab.Env
	holder  int // the process that has its ports
	reloads int
}

// availabilityScenario counts the messages that neither of two pods takes at once, while one pod
// after the other is reloaded, upgraded live, or stopped and started.
func availabilityScenario(ctx context.Context, l *Run) error {
	if err := l.StartSink(ctx, "none", 0); err != nil {
		return err
	}
	names, err := nameserver.Start(ctx, "127.0.0.1")
	if err != nil {
		return err
	}
	pods, err := l.StartPods(ctx, l.Folder, 2, lab.PodConfig{Server: l.Server, DNS: names.Address, Defaults: true, Delay: "0s"})
	if err != nil {
		return err
	}
	var hosts []*mxHost
	var doors []string
	for _, d := range pods {
		hosts = append(hosts, &mxHost{Pod: d, env: l.Env, holder: d.PID()})
		doors = append(doors, d.Door())
	}
	g := l.generator("")
	g.Addresses = func() []string { return doors }
	g.Fallbacks = len(doors) - 1

	// With two hosts and three events, each host meets each event.
	events := []func(*mxHost, context.Context) error{(*mxHost).reload, (*mxHost).upgrade, (*mxHost).restart}
	err = l.disturbed(ctx, g, func(n int) error {
		if err := awaitMessages(ctx, g, (n+1)*l.messages/l.rolls); err != nil {
			return err
		}
		return events[n%len(events)](hosts[n%len(hosts)], ctx)
	})
	if err != nil {
		return err
	}
	counts := g.Tally.Counts()
	figure := fmt.Sprintf("%d of %d messages (%.4f %%) needed a later attempt, during %d events",
		counts.Later, counts.Messages, 100*float64(counts.Later)/float64(counts.Messages), l.rolls)
	if counts.Later > 0 {
		l.Broken = append(l.Broken, figure)
	} else {
		l.Extra = append(l.Extra, figure)
	}
	return nil
}

// awaitMessages waits until g has settled so many messages. It gives up only if the mail stands still.
func awaitMessages(ctx context.Context, g *traffic.Generator, want int) error {
	settled := func() int { return g.Tally.Counts().Messages }
	for before := settled(); before < want; before = settled() {
		if err := lab.Eventually(ctx, "further message", func() bool { return settled() > before }); err != nil {
			return err
		}
	}
	return nil
}

// reload puts a file in force that has another rule than the last, which no message meets.
func (h *mxHost) reload(ctx context.Context) error {
	h.reloads++
	h.Config.Extra = fmt.Sprintf(`user_rules: [{name: reload%d, when: 'peer_in("192.0.2.0/24")', score: 1}]`, h.reloads)
	return h.Reload(ctx, h.env)
}

func (h *mxHost) upgrade(ctx context.Context) (err error) {
	h.holder, err = handOver(ctx, h.Process, h.holder)
	return err
}

// restart stops the pod while senders still come to it, and starts it again.
func (h *mxHost) restart(ctx context.Context) error {
	if err := syscall.Kill(h.holder, syscall.SIGTERM); err != nil {
		return fmt.Errorf("SIGTERM: %w", err)
	}
	// After a live upgrade the process is not our child, so only /proc shows its end.
	err := lab.Eventually(ctx, "end after SIGTERM", func() bool {
		all, err := process.All()
		return err == nil && !slices.ContainsFunc(all, func(s process.Stat) bool { return s.Group == h.PID() && !s.Zombie })
	})
	if err != nil {
		return fmt.Errorf("%w:\n%s", err, h.Tail())
	}
	h.Successors.Store(false) // the group's id is free for others now
	if err := h.Start(ctx, h.env); err != nil {
		return err
	}
	h.holder = h.PID()
	return nil
}

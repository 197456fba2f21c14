package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sluice/internal/cluster/pace"
)

// crewSize is the number of pods in the scenarios that have several.
const crewSize = 3

// A crew is the pods of one cluster, which are killed in turn.
type crew struct {
	*ledgerRun
	pods    []*pod
	started []time.Time // by pod, just before its present process began
	killed  int
}

func (l *ledgerRun) startCrew(ctx context.Context, pods []*pod) (*crew, error) {
	return &crew{ledgerRun: l, pods: pods, started: slices.Repeat([]time.Time{time.Now()}, len(pods))}, l.startAll(ctx, pods)
}

// door returns the address to which the client sends.
func (d *pod) door() string {
	if d.config.Relay != "" {
		return d.config.Relay
	}
	return d.config.SMTP
}

// newGenerator returns a generator that sends to all pods in turn, whether they live or not.
func (c *crew) newGenerator() *generator {
	var doors []string
	for _, d := range c.pods {
		doors = append(doors, d.door())
	}
	g := c.generator("")
	g.addresses = func() []string { return doors }
	return g
}

// listReadyDoors returns the addresses of the pods that are ready, as a balancer would.
func (c *crew) listReadyDoors() (doors []string) {
	for _, d := range c.pods {
		if !d.gone.Load() {
			doors = append(doors, d.door())
		}
	}
	return doors
}

// killNext kills the count oldest pods at a random instant, and starts them again.
func (c *crew) killNext(ctx context.Context, count int) error {
	if !pace.Sleep(ctx, killAfterLeast+time.Duration(c.random.Int64N(int64(killAfterMost-killAfterLeast)))) {
		return ctx.Err()
	}
	var dead []int
	for range count {
		i := c.killed % len(c.pods)
		d := c.pods[i]
		if d.ended() {
			return fmt.Errorf("%s has ended by itself:\n%s", d.name, d.tail())
		}
		k := kill{At: time.Now(), Pod: d.door()}
		d.gone.Store(true)
		d.kill()
		k.Until = time.Now()
		c.book.kill(k)
		dead = append(dead, i)
		if c.killed++; c.killed%50 == 0 {
			c.say("%d kills", c.killed)
		}
	}
	if count == len(c.pods) {
		// Claims have whole seconds. One of the second in which the new pods start could be theirs for ever.
		time.Sleep(time.Second)
	}
	for _, i := range dead {
		c.started[i] = time.Now()
		if err := c.pods[i].start(ctx, c.env); err != nil {
			return err
		}
	}
	return nil
}

// oldestStart returns a time before which no living pod has done anything.
func (c *crew) oldestStart() time.Time { return slices.MinFunc(c.started, time.Time.Compare) }

// countKilledAttempts returns how many attempts lost their pod after the end of data.
func (b *books) countKilledAttempts() (n int) {
	for _, a := range b.Attempts {
		if a.Stage == stageEnd && a.Code == 0 {
			n++
		}
	}
	return n
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"sluice/internal/cluster/pace"
)

// storeYAML holds mail about offers at its sender, and keeps everything in one store.
const storeYAML = `thresholds: {tag: 8, quarantine: 10, reject: 30}
quarantine: sender
console: {secret: "` + podSecret + `"}
stores: [%s]
`

const (
	// historyLoss is the longest time before a kill whose history may be lost: 10 s.
	historyLoss = 10 * time.Second
	// longEvery says which lives of the pod last longer than historyLoss: every tenth. Shorter ones
	// could not show a greater loss.
	longEvery = 10
)

// killWithFolder kills one pod that keeps everything in a folder.
func killWithFolder(ctx context.Context, p *podRun) error {
	dir, err := p.folder("folder-store")
	if err != nil {
		return err
	}
	return p.killWithStore(ctx, fmt.Sprintf(`{name: disk, url: "file://%s"}`, dir))
}

// versitygw returns the path of the S3 server, also where .ci/peers installs it, or "".
func versitygw() string {
	cache, _ := os.UserCacheDir() // without one, the second name is not found
	for _, name := range []string{"versitygw", filepath.Join(cache, "sluice-peers", "versitygw")} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

func missingVersitygw() string { return missingProgram(cmp.Or(versitygw(), "versitygw"))() }

// killWithBucket kills one pod that keeps everything in a bucket of a real S3 server.
func killWithBucket(ctx context.Context, p *podRun) error {
	server, err := p.startS3Server(ctx, "s3")
	if err != nil {
		return err
	}
	return p.killWithStore(ctx, server.yaml())
}

// killWithStore kills the only pod while people work with it. In the end, all that was confirmed to
// them must be in force.
func (p *podRun) killWithStore(ctx context.Context, store string) error {
	c, err := p.podParts(ctx, "127.0.0.1")
	if err != nil {
		return err
	}
	c.Proxied, c.Extra = false, fmt.Sprintf(storeYAML, store)
	c.Rules = `, {name: offer, when: 'header("subject") contains "offer"', score: 12}`
	pods, err := p.startPods(ctx, p.check.name, 1, c)
	if err != nil {
		return err
	}
	d, all := pods[0], &people{smtp: pods[0].config.SMTP, admin: pods[0].config.Admin}
	for i := 1; i <= p.kills; i++ {
		life := time.Duration(p.random.Int64N(int64(time.Second)))
		if i%longEvery == 0 {
			life += historyLoss + time.Duration(p.random.Int64N(int64(historyLoss/2)))
			p.say("%s: kill %d", p.check.name, i)
		}
		if err := p.workAndKill(ctx, d, all, life); err != nil {
			return err
		}
		if err := d.start(ctx, p.env); err != nil {
			return err
		}
	}
	return p.auditPeople(ctx, all)
}

// workAndKill lets people work for some time after each has had a first success, and kills the pod
// while they go on.
func (p *podRun) workAndKill(ctx context.Context, d *pod, all *people, life time.Duration) error {
	work, stop := context.WithCancel(ctx)
	var working sync.WaitGroup
	defer working.Wait()
	defer stop()
	before := all.countConfirmed()
	for _, a := range activities {
		working.Go(func() { all.repeat(work, a) })
	}
	err := eventually(ctx, "success of each activity", func() bool {
		now := all.countConfirmed()
		return !slices.ContainsFunc(activities, func(a activity) bool { return now[a.name] == before[a.name] })
	})
	if err != nil {
		return fmt.Errorf("%w: %v\n%s", err, all.lastError(), d.tail())
	}
	pace.Sleep(ctx, life)
	err = d.end(ctx, syscall.SIGKILL)
	all.kills = append(all.kills, time.Now())
	return err
}

// auditPeople checks each confirmed deed against the running pod.
func (p *podRun) auditPeople(ctx context.Context, all *people) error {
	lost, confirmed, longest := map[string]int{}, all.countConfirmed(), time.Duration(0)
	for _, one := range all.deeds {
		holds, err := one.holds(ctx)
		if err != nil {
			return fmt.Errorf("audit of %s: %w", one.activity, err)
		}
		if holds {
			continue
		}
		lost[one.activity]++
		if i := slices.IndexFunc(all.kills, one.time.Before); one.activity == historyActivity && i >= 0 {
			longest = max(longest, all.kills[i].Sub(one.time))
		}
	}
	var counts []string
	for _, a := range activities {
		counts = append(counts, fmt.Sprintf("%d %s", confirmed[a.name], a.name))
		if a.name != historyActivity {
			p.must(atMost("confirmed and lost: "+a.name, "%.0f", 0, float64(lost[a.name])))
		}
	}
	p.should(atMost("oldest message that the history has lost, in s before its kill", "%.1f", historyLoss.Seconds(), longest.Seconds()))
	p.note("%d kills; confirmed: %s; %d messages are not in the history", len(all.kills), strings.Join(counts, ", "), lost[historyActivity])
	return nil
}

package daemon

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/seal"
	"sluice/daemon/notice"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/mail/dns"
	"sluice/policy/problem"
)

// openNotices collects this pod's problems on a timer, and has operators told of them by mail and by webhook.
func openNotices(m *staffMailer, status *statusPage, pod *pod, keeper *keeper, resolver *dns.Resolver, keys seal.Keys, clock *noticeClock, phase *phase) service {
	here, hook := m.site, &notice.Webhook{LookupHost: resolver.LookupHost}
	target := func() string { return string(here.Config().Console.Webhook) }
	var failure atomic.Pointer[error] // of the last post
	post := func(ctx context.Context, n notice.Notice) bool {
		err := hook.Post(ctx, target(), n, here.State().Setup.Hostname, here.URL())
		failure.Store(nil)
		if err != nil {
			failure.Store(&err)
			m.log.Warn("notice not taken by the webhook", "reason", err.Error())
		}
		return err == nil
	}
	ways := []noticeWay{{
		Notifier: &notice.Notifier{
			Way: notice.ByMail, Pods: pod, Keys: keys, Look: status.lookAgain, Knock: m.knock,
			Send: func(ctx context.Context, n notice.Notice) bool {
				return m.sendNotice(ctx, n.Subject(), n.Text(m.site.URL()))
			},
		},
		isOn: func() bool {
			c := here.Config().Console
			return c.Notify && len(c.Operators) > 0 && !phase.stopping.Load()
		},
	}, {
		Notifier: &notice.Notifier{Way: notice.ByWebhook, Pods: pod, Keys: keys, Look: status.lookAgain, Send: post, Keep: keeper.keep},
		isOn:     func() bool { return target() != "" && !phase.stopping.Load() },
	}}
	for _, w := range ways {
		pod.Handle(w.Call, w.answer)
	}
	return service{
		apply: func(*site.State) {
			m.refusal.Store(nil)
			failure.Store(nil)
		},
		run: phase.whileServing(func(ctx context.Context) {
			var running sync.WaitGroup
			defer running.Wait()
			prepare := func() {
				if to := target(); to != "" {
					hook.Prepare(ctx, to, time.Now())
				}
			}
			running.Go(func() {
				prepare()
				process.Every(ctx, notice.Interval, prepare)
			})
			tellProblems(ctx, status, ways, clock)
		}),
		report: func(_ context.Context, r *report) {
			if reply := m.refusal.Load(); reply != nil {
				r.say(problem.NoticeFailed, "", "Put an address into console.operators that one of your servers accepts from the null sender, and reload.",
					"The last mail about problems reached no operator: %d %s", reply.Code, reply.Enhanced)
			}
			if err := failure.Load(); err != nil {
				r.say(problem.NoticeFailed, "webhook", `Each notice is tried for an hour. Correct console.webhook, try it with "sluice check-config --connect", and reload.`,
					"The last notice about problems did not reach the webhook: %v", *err)
			}
		},
		gauges: status.writeGauges,
	}
}

// A noticeClock times the rounds of notices. Tests have a faster one.
type noticeClock struct {
	interval time.Duration
	now      func() time.Time
}

// A noticeWay is the mail or the webhook.
type noticeWay struct {
	*notice.Notifier
	isOn func() bool
}

func (w noticeWay) answer(ctx context.Context, body []byte) []byte {
	if !w.isOn() {
		return nil // so the next pod writes
	}
	return w.Answer(ctx, body)
}

// tellProblems gives each way a round at each interval. One that is still busy leaves a round out, and holds up no other.
func tellProblems(ctx context.Context, status *statusPage, ways []noticeWay, clock *noticeClock) {
	var running sync.WaitGroup
	defer running.Wait()
	busy := make([]sync.Mutex, len(ways))
	process.Every(ctx, clock.interval, func() {
		found := status.collect(ctx, report{isTimed: true}).Problems
		for i, w := range ways {
			if w.isOn() && ctx.Err() == nil && busy[i].TryLock() {
				running.Go(func() {
					defer busy[i].Unlock()
					w.Round(ctx, found, clock.now().In(status.site.Zone("")))
				})
			}
		}
	})
}

// lookAgain returns this pod's problems of this moment. If the pod that asks gives up, no engine is blamed for it.
func (s *statusPage) lookAgain(ctx context.Context) []problem.Problem {
	return s.collect(context.WithoutCancel(ctx), report{isTimed: true}).Problems
}

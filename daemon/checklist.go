package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/quarantine"
	"sluice/tracking"
)

// followEvery is how often followShadowKeys is tried without a reload, as pods and stores come later: 10 s.
const followEvery = 10 * time.Second

// A checklist does what the console's checklist needs, and looks after "Switch protection on".
type checklist struct {
	site   *site.Site
	pod    *pod
	server mailServer
	keys   seal.Keys
	log    *slog.Logger
}

// locateFile returns the absolute path of the configuration. Without one the checklist offers no command.
func locateFile(source config.Source) (path string) {
	if source.File != "" && source.File != "-" {
		path, _ = filepath.Abs(source.File)
	}
	return path
}

func openChecklist(here *site.Site, pod *pod, server mailServer, keys seal.Keys, phase *phase, log *slog.Logger) (*checklist, service) {
	c := &checklist{here, pod, server, keys, log}
	loaded := make(chan []string, 1)
	return c, service{
		apply: func(next *site.State) {
			if here.State() == nil { // the other pods are not known yet
				return
			}
			select {
			case loaded <- next.Config.ListShadowKeys():
			default:
			}
		},
		run: phase.whileServing(func(ctx context.Context) {
			tick := time.NewTicker(followEvery)
			defer tick.Stop()
			for inFile := here.Config().ListShadowKeys(); ctx.Err() == nil; {
				c.followShadowKeys(ctx, inFile)
				select {
				case inFile = <-loaded:
				case <-tick.C:
					inFile = here.Config().ListShadowKeys()
				case <-ctx.Done():
				}
			}
		}),
		problems: c.shadowProblems,
	}
}

// followShadowKeys takes the keys that the file no longer has out of the record that ends shadow mode. So whoever writes
// "shadow: true" again gets shadow mode again. It waits until all pods have the file, as the others still need the record.
func (c *checklist) followShadowKeys(ctx context.Context, inFile []string) {
	r, _ := c.site.Book().Get(policy.Everybody, backend.ProtectionKind, "")
	left := strings.Join(slices.DeleteFunc(strings.Fields(r.Value), func(key string) bool { return !slices.Contains(inFile, key) }), " ")
	if left == r.Value || c.site.Incomplete() {
		return
	}
	members := c.pod.Members()
	if len(members) < c.pod.Expected() || !haveSameConfig(members) {
		return
	}
	const author = "the configuration file"
	var saved []audit.Change
	change := settings.Change{Owner: policy.Everybody, Kind: backend.ProtectionKind, Value: left}
	if c.site.Book().Put(audit.Collect(ctx, &saved), settings.Author{Name: author}, change) == nil { // else the stores are among the problems
		c.site.Parts.Trail.Changed(audit.Actor{Who: author}, saved...)
	}
}

// shadowProblems returns the lines about shadow mode for the status page.
func (c *checklist) shadowProblems() []problem.Problem {
	var r report
	now := c.site.Installation()
	incoming, outgoing := slices.Contains(now.ShadowInForce, "shadow"), slices.Contains(now.ShadowInForce, "outgoing.shadow")
	if incoming {
		r.say(problem.ShadowMode, "incoming", `When the verdicts look right, press "Switch protection on" under Checklist, or take "shadow: true" out of the configuration.`,
			"Nothing is rejected or tagged: this is shadow mode")
	}
	if len(now.ShadowInForce) < len(now.ShadowInFile) && !c.site.Durable() {
		r.say(problem.ShadowMode, "unsaved", `It was switched on in the console, and nothing is stored. Take "shadow: true" out of the configuration, and reload.`,
			"Protection ends when Sluice stops")
	}
	if paths := c.site.Config().FindHalfShadows(incoming, outgoing); len(paths) > 0 {
		r.say(problem.ShadowMode, "outgoing", "Set \"outgoing: {shadow: true}\" to watch outgoing mail too. \"sluice check-config\" names each place.",
			"Outgoing mail can be rejected: %s is on, but outgoing.shadow is not", paths[0])
	}
	return r.Problems
}

// A sampleMail is a history with one message.
type sampleMail tracking.Outcome

func (m sampleMail) Search(context.Context, tracking.Query) (tracking.Result, error) {
	return tracking.Result{Mail: []tracking.Outcome{tracking.Outcome(m)}}, nil
}

// sendSampleDigest is that of backend.Readiness. A Desk of its own writes it as it writes any digest, and leaves no mark
// in what the pods know of the real ones.
func (c *checklist) sendSampleDigest(ctx context.Context, mailbox string) error {
	if c.site.URL() == "" {
		return errors.New("no digests are sent, as the console has no address for their links: set console.url")
	}
	if len(c.site.Plan(mailbox).At) == 0 {
		return errors.New("this mailbox gets no digests: choose a time under Settings")
	}
	sample := sampleMail{
		ID: "sample", Time: time.Now().Add(-time.Millisecond), Tenant: c.site.Policy().TenantOf(policy.DomainOf(mailbox)), Verdict: "quarantined",
		From: "sample@example.invalid", HeaderFrom: "Sample <sample@example.invalid>", Subject: "A sample: no such message exists",
		Hold: policy.HoldKey("", "sample"), To: []tracking.Recipient{{Address: mailbox}},
	}
	if c.site.Quarantine(mailbox) == quarantine.AtSender {
		sample.Verdict = "held"
	}
	result := errors.New("no digest was written: the lists of this mailbox may cover the sample’s sender")
	desk := quarantine.New(quarantine.Config{
		Site: c.site, Mail: sample, Records: c.site.Book(), Pods: cluster.New(cluster.Config{}), Keys: c.keys, Log: c.log,
		Deliver: func(_ context.Context, from, to policy.Mailbox, message []byte) wire.Reply {
			reply := c.server.Deliver(ctx, from, to, message)
			result = nil
			if reply.Class() != 2 {
				result = fmt.Errorf("the mail server has not accepted the digest: %d %s", reply.Code, reply.Text)
			}
			return reply
		},
	})
	if err := desk.SendNow(ctx, mailbox); err != nil {
		return err
	}
	return result
}

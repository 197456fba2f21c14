package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/console"
	"sluice/internal/filter/abuse"
	"sluice/policy"
	"sluice/settings"
	"sluice/store/seal"
	"sluice/stream/wire"
)

// openGuard sets p.guard. It needs the pod and the keeper. A pod without a relay listener has one
// too, as its console shows the suspensions of the others.
func (p *program) openGuard(conf *loaded) {
	var secrets [][]byte // all that are accepted, so that a suspension outlasts a change of secrets
	for _, s := range conf.Console.Secret {
		secrets = append(secrets, []byte(s))
	}
	for _, key := range p.pod.Keys("suspensions") {
		secrets = append(secrets, key[:])
	}
	c := abuse.Config{
		Pods: p.pod, Keys: seal.New(secrets...), Site: guardSite{site{p}}, Log: p.log,
		Deliver: func(ctx context.Context, to policy.Mailbox, message []byte) wire.Reply {
			return p.server.Deliver(ctx, policy.Mailbox{}, to, message)
		},
	}
	if p.keeper != nil {
		c.Archive = p.keeper.registers
	}
	p.guard = abuse.New(c)
}

// A guardSite implements abuse.Site and console.Suspensions.
type guardSite struct{ site }

func (s guardSite) Effect(scope *policy.Scope, f *policy.Finding) abuse.Effect {
	in := s.inForce()
	switch e := in.Effect(&policy.Case{Scope: scope}, f); {
	case e.Off:
		return abuse.Off
	case e.Shadow || e.Action == policy.Deliver || in.Shadow(nil, scope):
		return abuse.Watched
	}
	return abuse.Stops
}

// Admins returns those of the tenant. If it has none, it returns those of all tenants, or else the operators.
func (s guardSite) Admins(tenant string) []string {
	for _, name := range []string{tenant, ""} {
		t, _ := s.Tenant(name)
		all := slices.Clone(t.Admins)
		if name == tenant { // who is appointed at the top level has no role in other tenants
			for _, r := range s.book.Of(policy.TenantOwner+name, settings.Admin) {
				all = append(all, r.Name)
			}
		}
		if len(all) > 0 {
			return slices.Compact(slices.Sorted(slices.Values(all)))
		}
	}
	return folded(s.conf().Console.Operators)
}

func (s guardSite) Renew(ctx context.Context) error {
	err := s.guard.Renew(ctx)
	if err == nil && len(s.guard.List()) == 0 {
		err = s.keeper.checkRead()
	}
	return err
}

func (s guardSite) List() (all []console.Suspension) {
	for _, one := range s.guard.List() {
		all = append(all, console.Suspension{
			Address: one.Address, Tenant: one.Tenant, Since: one.Since.Truncate(time.Second), Until: one.Until().Truncate(time.Second),
			Reason: one.Reason, Count: one.Count, Of: one.Of, Watched: one.Watched,
		})
	}
	return all
}

func (guardSite) SenderOf(m policy.Mailbox) string { return abuse.Normalise(m) }

func (s guardSite) Resume(ctx context.Context, one console.Suspension) error {
	if err := s.guard.Resume(ctx, one.Tenant, one.Address); err != abuse.ErrNotSuspended { // else somebody was faster
		return err
	}
	return nil
}

// guardProblems returns the status page's lines about suspended senders.
func (p *program) guardProblems() (all []console.Problem) {
	if n := len(p.guard.List()); n > 0 {
		what := fmt.Sprintf("%d senders are suspended, as their accounts may be stolen", n)
		if n == 1 {
			what = "A sender is suspended, as the account may be stolen"
		}
		all = append(all, console.Problem{
			What: what, Remedy: "The page Suspended and \"sluice outgoing list\" show who. The mail waits in the queue of the sender's server.", Soon: true,
		})
	}
	if p.guard.Unshared() > 0 {
		all = append(all, console.Problem{
			What:   "A suspension holds only on one pod",
			Remedy: "The others get it when Redis works again, or when cluster.memory has room for it.",
		})
	}
	return all
}

func (p *program) writeGuardGauges(w io.Writer) {
	metrics.WriteGaugeUint64(w, "sluice_outgoing_suspended", uint64(len(p.guard.List())))
}

type outgoingCommands struct {
	List   outgoingListCommand   `cmd:"" help:"Print the senders whose outgoing mail is suspended."`
	Resume outgoingResumeCommand `cmd:"" help:"End a sender's suspension on all pods, and clear his counts."`
}

type outgoingListCommand struct {
	JSON bool `help:"Print a JSON object."`
	adminFlags
}

func (c *outgoingListCommand) Run(a *app) error {
	var page struct{ Suspensions []console.Suspension }
	return c.query(a, consoleAPI+"/suspensions", nil, c.JSON, &page, func(out *tabwriter.Writer) {
		if len(page.Suspensions) == 0 {
			fmt.Fprintln(out, "Nobody is suspended.")
			return
		}
		fmt.Fprint(out, "SENDER\tTENANT\tSINCE\tWHY\n")
		for _, s := range page.Suspensions {
			fmt.Fprintf(out, "%s\t%s\t%s\t%s\n", wire.OneLine(s.Address, len(s.Address)), cmp.Or(s.Tenant, "-"), s.Since.Local().Format("2006-01-02 15:04 MST"), s.Why())
		}
	})
}

type outgoingResumeCommand struct {
	Address string `arg:"" help:"The sender. Change the password and clean the mail server's queue first: what is in it leaves."`
	adminFlags
}

func (c *outgoingResumeCommand) Run(a *app) error {
	var ended console.Suspension
	if _, err := c.api(a, http.MethodDelete, "/suspensions/"+url.PathEscape(c.Address), nil, nil, &ended); err != nil {
		return err
	}
	_, err := fmt.Fprintf(a.stdout, "%s may send again.\n", wire.OneLine(ended.Address, len(ended.Address)))
	return err
}

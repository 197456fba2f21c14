package setup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/upstream"
)

// What a server without identity costs, and what helps, in the words of both setup and check-config.
const (
	anonymousCost   = "sees all mail come from this host. It may ban this host for what strangers send, or trust their mail and sign forgeries"
	anonymousRemedy = "If the server cannot do that, exempt this host there from bans (fail2ban: ignoreip), SPF checks and limits, and do not let it relay."
)

// A TrustWarning is a line of "check-config --connect" about a server that does not learn the senders' addresses.
type TrustWarning struct {
	Server  string `json:"server"`
	Works   bool   `json:"works"` // always, as mail arrives
	Warning string `json:"warning"`
}

func (w TrustWarning) String() string { return w.Server + ": warning: " + w.Warning }

// CheckTrust warns once of each server that was reached and takes all mail for ours, and once more if it would relay for us.
func CheckTrust(ctx context.Context, servers *upstream.Servers, settings *upstream.Settings, reached []upstream.CheckResult) []TrustWarning {
	routes := map[string]*policy.Route{}
	for _, rt := range settings.Routes {
		routes[rt.Name] = rt
	}
	found, seen := make([][]TrustWarning, len(reached)), map[string]bool{}
	var asking errgroup.Group
	asking.SetLimit(8)
	for i, r := range reached {
		if seen[r.Server] || !isAnonymous(routes[r.Route], r) {
			continue
		}
		seen[r.Server] = true
		asking.Go(func() error {
			found[i] = []TrustWarning{{r.Server, true, "it " + anonymousCost + ". Let it learn the senders' addresses by the route's identity. " + anonymousRemedy}}
			if text := checkRelaying(ctx, servers, settings, narrowRoute(routes[r.Route], r.Server)); text != "" {
				found[i] = append(found[i], TrustWarning{r.Server, true, text})
			}
			return nil
		})
	}
	_ = asking.Wait() // none fails
	return slices.Concat(found...)
}

// narrowRoute returns a copy of a route that leads to one server.
func narrowRoute(rt *policy.Route, server string) *policy.Route {
	one := *rt
	one.MX, one.Servers = false, []policy.Server{{Address: server}}
	return &one
}

// isAnonymous reports whether a server has answered, and judges mail by our address. XFORWARD changes only its log.
// A mail store behind LMTP neither bans nor relays, and a provider reads the sender's address from Received.
func isAnonymous(rt *policy.Route, r upstream.CheckResult) bool {
	if !r.Works || !strings.Contains(r.Server, ":") || rt.Protocol == policy.LMTP || upstream.FindProvider(r.Server, rt.TLSName) != upstream.NoProvider {
		return false
	}
	return rt.Identity == policy.IdentityNone || rt.Identity == policy.IdentityXFORWARD ||
		rt.Identity == policy.IdentityXCLIENT && !strings.Contains(r.Found, "XCLIENT")
}

// foreigner is in no server's domains (RFC 2606).
var foreigner = wire.PathOf("relay-test", "sluice.invalid")

// checkRelaying offers the route's one server a foreign recipient, and no message. It returns a warning, or "".
func checkRelaying(ctx context.Context, servers *upstream.Servers, settings *upstream.Settings, rt *policy.Route) string {
	if rt.Username != "" { // it may relay for the login
		return ""
	}
	reply, err := offerRecipient(ctx, servers, settings, rt, foreigner, relayTries)
	if err != nil {
		return explainSilence("whether it relays for this host", err)
	}
	if reply.Class() != 2 {
		return ""
	}
	return "it would relay for this host: it accepts a recipient in a foreign domain, so it probably trusts all that Sluice passes on. " +
		"Set the route's identity, or take this host out of the networks that it trusts (Postfix: mynetworks)."
}

// offerRecipient returns the reply of the route's one server to a recipient. A refusal uses up one of tries, except at a
// provider, which runs no fail2ban, or if tries is nil. The error is a *wire.ReplyError, or that of markTry.
func offerRecipient(ctx context.Context, servers *upstream.Servers, settings *upstream.Settings, rt *policy.Route, to wire.Path, tries []int) (_ wire.Reply, err error) {
	mark, server := "", rt.Servers[0].Address
	if tries != nil && upstream.FindProvider(server, rt.TLSName) == upstream.NoProvider {
		if mark, err = markTry(server, tries, time.Now(), listMarkFolders()...); err != nil {
			return wire.Reply{}, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	delivery := servers.Deliver(settings, rt, wire.Mail{Size: -1}, nil)
	defer delivery.Close()
	replies, err := delivery.Open(ctx, []wire.Rcpt{{To: to}})
	if err != nil {
		return wire.Reply{}, &wire.ReplyError{Reply: wire.ReplyFor(err), Err: err}
	}
	if mark != "" && !to.Same(foreigner) {
		noteReply(filepath.Dir(mark), server, to, replies[0])
	}
	if mark != "" && replies[0].Class() == 2 {
		_ = os.Remove(mark) // else there is one try less
	}
	return replies[0], nil
}

// explainSilence returns why a question has no answer, from an error of offerRecipient.
func explainSilence(question string, err error) string {
	if e, is := errors.AsType[*wire.ReplyError](err); is {
		return fmt.Sprintf("it did not say %s: a sender would get %q", question, bounce.FormatReply(e.Reply))
	}
	return "it was not asked " + question + ", as refusals can lead to a ban: " + err.Error()
}

// mostRefusals is how often a server may refuse in any 7 days: 5 times. fail2ban, as docker-mailserver sets it, bans at the sixth.
const mostRefusals = 5

// The numbers of a calendar week's tries. Each question has its own, as a sound server refuses every try to relay.
var relayTries, postmasterTries = []int{0, 1}, []int{2, 3, 4}

// markTry makes an empty file for one of this week's tries at a server, in the first folder that takes it.
func markTry(server string, tries []int, now time.Time, folders ...string) (mark string, err error) {
	const usedUp = "the limit on such tests is reached; to ask once more, remove %s"
	year, week := now.UTC().ISOWeek()
	sum := sha256.Sum256([]byte(server))
	for _, folder := range folders {
		prefix := filepath.Join(folder, fmt.Sprintf("sluice-relay-%x-", sum[:8]))
		earlier := listMarks(prefix, now.AddDate(0, 0, -7))
		for _, try := range tries {
			mark = fmt.Sprintf("%s%d-%d-%d", prefix, year, week, try)
			if len(earlier) >= mostRefusals && !slices.Contains(earlier, mark) {
				return "", fmt.Errorf(usedUp, earlier[0])
			}
			var f *os.File
			if f, err = os.OpenFile(mark, os.O_CREATE|os.O_EXCL, 0o600); err == nil {
				return mark, f.Close()
			}
		}
		if errors.Is(err, os.ErrExist) {
			return "", fmt.Errorf(usedUp, mark)
		}
	}
	return "", fmt.Errorf("they cannot be counted: %w", err)
}

func listMarks(prefix string, since time.Time) []string {
	all, _ := filepath.Glob(prefix + "*") // without them, the tries of each week are still limited
	return slices.DeleteFunc(all, func(name string) bool {
		info, err := os.Lstat(name)
		return err != nil || info.ModTime().Before(since)
	})
}

package site

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/daemon/scan"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/literal"
	"sluice/mail/wire"
	"sluice/policy"
)

// This file implements backend.Readiness.

// ListShadowKeys returns those of the top level's keys shadow and outgoing.shadow that the file turns on.
func (c Config) ListShadowKeys() []string { return listShadowKeys(c.Shadow, c.Outgoing.Shadow) }

func listShadowKeys(incoming, outgoing bool) []string {
	keys := []string{}
	if incoming {
		keys = append(keys, "shadow")
	}
	if outgoing {
		keys = append(keys, "outgoing.shadow")
	}
	return keys
}

func (s *Site) Installation() backend.Installation {
	state := s.State()
	top, _ := state.Setup.Policy.Own(policy.Everybody)
	return backend.Installation{
		ShadowInFile:  state.Config.ListShadowKeys(),
		ShadowInForce: listShadowKeys(top.Shadow, top.Outgoing != nil && top.Outgoing.Shadow),
		Sends:         state.Config.SendsMail(), ConfigFile: s.Parts.ConfigFile,
	}
}

func (s *Site) TestRecipients(ctx context.Context, domain string) backend.Check {
	say := func(ok bool, format string, args ...any) backend.Check {
		return backend.Check{OK: ok, Text: fmt.Sprintf(format, args...)}
	}
	in := s.Policy()
	route, unknown := in.Route(domain), policy.Mailbox{Local: "sluice-test-" + strings.ToLower(rand.Text()[:10]), Domain: domain}
	if route == nil {
		return say(false, "No route takes mail for %s.", domain)
	}
	reply := s.Parts.Server.Ask(ctx, route, unknown, nil)
	said := fmt.Sprint(reply.Code, " ", wire.OneLine(reply.Text, maxCause))
	if reply.Enhanced == wire.ReplyInsecure.Enhanced {
		for _, server := range route.Servers {
			if cause := s.FindTLSFault(ctx, route, server.Address); cause != "" {
				return say(false, "%s answers, but gets no mail for %s: %s. Correct its TLS, or the route’s tls.", server.Address, domain, cause)
			}
		}
	}
	switch {
	case reply.Class() == 2 && in.LacksMailbox(unknown):
		return say(true, "The server of %s answers. Sluice checks recipients against the list of mailboxes.", domain)
	case reply.Class() == 2:
		c := say(false, "The server of %s accepts mail for addresses that do not exist, and its bounces would be backscatter. "+
			"Have it reject them, or let Sluice check recipients against the list of mailboxes.", domain)
		c.Link = "/mailboxes?owner=" + domain
		return c
	case reply.Class() != 5:
		return say(false, "The server of %s cannot be asked: %s", domain, said)
	}
	// A server that does not know the domain rejects unknown recipients, too.
	known := slices.DeleteFunc(slices.Clone(s.Operators()), func(address string) bool { return policy.DomainOf(address) != domain })
	known = slices.Compact(append(known[:min(len(known), 1)], "postmaster@"+domain))
	isTaken := func(address string) bool {
		takes, _ := s.Takes(ctx, address, false) // no answer is no acceptance
		return takes
	}
	if !slices.ContainsFunc(known, isTaken) {
		return say(false, "The server of %s answers, but does not accept mail for %s. Check that it knows the domain. Its reply for an unknown address: %s", domain, strings.Join(known, " or "), said)
	}
	return say(true, "The server of %s answers, and rejects unknown recipients.", domain)
}

func (s *Site) TestScanners(ctx context.Context) (all []backend.Check) {
	chains := s.State().Chains
	if chains.Engines != nil {
		for _, r := range chains.Engines.Check(ctx) {
			all = append(all, backend.Check{OK: r.Works, Text: r.String()})
		}
	}
	if chains.Lists != nil {
		for _, r := range chains.Lists.Check(ctx) {
			all = append(all, backend.Check{OK: r.Works, Text: r.String()})
		}
	}
	return all
}

func (s *Site) ScanTestVirus(ctx context.Context, mailbox string) error {
	to, err := policy.ParseMailbox(mailbox)
	if err != nil {
		return err
	}
	state := s.State()
	scanner := &scan.Scanner{
		Ctx: ctx, Policy: state.Setup.Policy, To: []wire.Path{wire.PathOf(to.Local, to.Domain)},
		Session: filter.Session{Peer: netip.MustParseAddrPort("127.0.0.1:25"), Helo: state.Setup.Hostname},
	}
	if scanner.SortRecipients([]string{mailbox}) != nil {
		return errors.New("no route takes mail for this address")
	}
	scanner.Use(state.Setup, state.Config.KnownRules) // and no Close, which would retire the modules in force
	d := scanner.Scan("", []byte("From: <"+s.Sender()+">\r\nSubject: Test virus\r\nMIME-Version: 1.0\r\n"+
		"Content-Type: application/octet-stream; name=eicar.dat\r\nContent-Transfer-Encoding: base64\r\n\r\n"+
		base64.StdEncoding.EncodeToString([]byte(literal.EICAR()))+"\r\n")).Disposition()
	if d.Shadow {
		d.Action = d.Would
	}
	switch {
	case d.Action != policy.Reject && d.Action != policy.Discard && d.Rule == "":
		return errors.New("the test virus would be delivered: look for an allow list entry, or a setting of the rule " + literal.RuleEICAR)
	case d.Action != policy.Reject && d.Action != policy.Discard:
		return fmt.Errorf("the test virus would not be rejected: the rule %s says %s", d.Rule, d.Action)
	case d.Rule != literal.RuleEICAR && d.Rule != antivirus.RuleInfected:
		return fmt.Errorf("the test message would be rejected by the rule %s, and not for its virus", d.Rule)
	}
	return nil
}

func (s *Site) SendSampleDigest(ctx context.Context, mailbox string) error {
	return s.Parts.SendSampleDigest(ctx, mailbox)
}

// addProtection exports the end of shadow mode.
func (e *exporter) addProtection(l *exportedLevel, records []settings.Record) {
	for key := range strings.FieldsSeq(records[0].Value) {
		if key == "shadow" {
			l.changed[key] = false
			continue
		}
		l.changeOutgoing()["shadow"] = false
	}
}

// addForwarding exports that forwarding is allowed.
func (e *exporter) addForwarding(l *exportedLevel, _ []settings.Record) {
	l.changeOutgoing().below("rules")[policy.RuleOutgoingSender] = map[string]any{"off": true}
}

// changeOutgoing returns the section outgoing of the export. The file's keys stay in it.
func (l *exportedLevel) changeOutgoing() section {
	if l.changed["outgoing"] == nil {
		l.changed["outgoing"] = l.file["outgoing"]
	}
	return l.changed.below("outgoing")
}

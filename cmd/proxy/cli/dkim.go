package cli

import (
	"context"
	"errors"
	"slices"
	"strings"

	"sluice/daemon/assemble"
	"sluice/mail/dkim/signing"
	"sluice/policy"
)

// dkimCommands are the commands below "sluice dkim".
type dkimCommands struct {
	Key     dkimKeyCommand     `cmd:"" help:"Print a new private key for relay.dkim."`
	Records dkimRecordsCommand `cmd:"" help:"Print the DNS record of each key in relay.dkim, as lines of a zone file."`
}

type dkimKeyCommand struct {
	Ed25519 bool `name:"ed25519" help:"Make an Ed25519 key instead of RSA with 2048 bits."`
}

func (c *dkimKeyCommand) Run(a *app) error {
	algorithm := signing.RSA
	if c.Ed25519 {
		algorithm = signing.Ed25519
	}
	key, err := signing.MakeKey(algorithm)
	if err != nil {
		return err
	}
	return a.print(string(key))
}

type dkimRecordsCommand struct {
	Config string `required:"" help:"Configuration file. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	configFlags
}

func (c *dkimRecordsCommand) Run(a *app) error {
	l, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	if len(l.Keyring.Keys()) == 0 {
		return errors.New("relay.dkim has no keys")
	}
	var zone strings.Builder
	for _, k := range l.Keyring.Keys() {
		zone.WriteString(k.ZoneLine() + "\n")
	}
	return a.print(zone.String())
}

// checkSenderRecords says whether the DNS has what receivers expect of outgoing mail.
func checkSenderRecords(ctx context.Context, l *assemble.Loaded, resolver signing.Resolver) []signing.Report {
	var domains []string
	for _, r := range l.Routes {
		domains = append(domains, r.Domains...)
	}
	for _, t := range l.Tenants {
		domains = append(domains, t.Domains...)
	}
	for _, k := range l.Keyring.Keys() {
		domains = append(domains, k.Domain)
	}
	var senders []signing.Sender
	seen := map[string]bool{}
	for _, text := range domains {
		domain, err := policy.NormalDomain(text)
		if err != nil || seen[domain] || domain[0] == '[' { // a pattern has no records
			continue
		}
		seen[domain] = true
		tenant, ours := l.Policy.HolderOf(domain)
		if ours && slices.ContainsFunc(l.Policy.RelayClients(), func(c *policy.RelayClient) bool { return c.Tenant == tenant }) {
			senders = append(senders, signing.Sender{Domain: domain, Sources: l.FindSources(tenant)})
		}
	}
	var hosts []signing.Source
	for _, s := range senders {
		hosts = append(hosts, s.Sources...)
	}
	if l.SendsMail() || slices.ContainsFunc(l.Policy.Routes(), func(r *policy.Route) bool { return r.Spool != nil }) {
		hosts = append(hosts, l.FindSources("")...) // of our own mail
		if !slices.ContainsFunc(hosts, func(s signing.Source) bool { return s.Name == string(l.Hostname) }) {
			hosts = append(hosts, signing.Source{Name: string(l.Hostname)})
		}
	}
	return append(l.Keyring.CheckRecords(ctx, resolver, senders), signing.CheckHostNames(ctx, resolver, hosts)...)
}

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"sluice/config"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/mailboxes"
	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/mail/dns"
	"sluice/policy"
)

type directoryCommand struct {
	Config string `required:"" help:"Configuration file. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	Tenant string `help:"The tenant whose directory is read. Default: the directory for domains without a tenant." placeholder:"NAME"`
	configFlags
}

// Run prints a reading as the body for PUT /mailboxes, one mailbox a line.
func (c *directoryCommand) Run(a *app) error {
	l, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	if l.Directories.Sources[c.Tenant] == "" {
		return errNoDirectory(l, c.Tenant)
	}
	resolver := dns.New(l.DNSSettings())
	defer resolver.Close()
	reading, err := readDirectory(a.ctx, l, resolver, c.Tenant)
	if err != nil {
		return fmt.Errorf("read the directory: %w", err)
	}
	lines := make([]string, len(reading.Mailboxes))
	for i, m := range reading.Mailboxes {
		line, _ := json.Marshal(m) // only strings
		lines[i] = string(line)
	}
	fmt.Fprintln(a.stderr, describeReading(reading))
	for _, address := range reading.Shared {
		fmt.Fprintln(a.stderr, "several entries have the address", address)
	}
	return a.print("{\"mailboxes\": [\n" + strings.Join(lines, ",\n") + "\n]}\n")
}

func errNoDirectory(l *assemble.Loaded, tenant string) error {
	text := fmt.Sprintf("the file has no ldap for a tenant %q", tenant)
	if tenant == "" {
		text = "the file has no ldap for domains without a tenant"
	}
	switch known := slices.Sorted(maps.Keys(l.Directories.Sources)); {
	case len(known) == 0:
	case known[0] == "":
		text += "; without --tenant, the directory for domains without a tenant is read"
	default:
		text += "; try --tenant " + known[0]
	}
	return errors.New(text)
}

func describeReading(r *directory.Reading) string {
	roles := map[string]int{}
	for _, m := range r.Mailboxes {
		roles[m.Role]++
	}
	return fmt.Sprintf("entries: %d, without an address here: %d, mailboxes: %d, admins: %d, helpdesk: %d",
		r.Entries, r.Skipped, len(r.Mailboxes), roles[mailboxes.Admin], roles[mailboxes.Helpdesk])
}

// readDirectory reads a tenant's directory with what the file alone knows. A reading without a mailbox is
// an error.
func readDirectory(ctx context.Context, l *assemble.Loaded, resolver *dns.Resolver, tenant string) (*directory.Reading, error) {
	source, err := directory.Parse(l.Directories.Sources[tenant])
	if err != nil {
		return nil, err
	}
	in, reserved := l.Policy, map[string]bool{}
	reserve := func(people ...[]string) {
		for _, text := range slices.Concat(people...) {
			if m, err := policy.ParseMailbox(text); err == nil {
				reserved[string(in.Person(m).AppendAddress(nil))] = true
			}
		}
	}
	reserve(l.Console.Operators, l.Admins, l.Helpdesk)
	for _, t := range slices.DeleteFunc(slices.Clone(l.Tenants), func(t config.Tenant) bool { return t.Name == tenant }) {
		reserve(t.Admins, t.Helpdesk)
	}
	reading, err := source.Read(ctx, directory.DialBy(resolver.LookupServer), directory.Tenant{
		Groups:   site.GroupFilters(in, tenant),
		Owns:     func(domain string) bool { return in.Route(domain) != nil && in.TenantOf(domain) == tenant },
		Reserved: func(address string) bool { return reserved[address] },
	})
	if err != nil {
		return nil, err
	}
	return reading, reading.ErrEmpty()
}

// A directoryResult is a line of "check-config --connect".
type directoryResult struct {
	Directory string `json:"directory"` // its tenant, as an owner
	Works     bool   `json:"works"`
	Found     string `json:"found,omitempty"`
	Problem   string `json:"problem,omitempty"`
}

func (r directoryResult) String() string {
	name := "directory"
	if r.Directory != policy.Everybody {
		name += " of " + strings.TrimPrefix(r.Directory, policy.TenantOwner)
	}
	if !r.Works {
		return name + ": " + r.Problem
	}
	return name + ": read; " + r.Found
}

// checksAtOnce is the largest number of directories that are tried at once: 16.
const checksAtOnce = 16

// tryDirectories reads all directories of the file.
func tryDirectories(ctx context.Context, l *assemble.Loaded, resolver *dns.Resolver) []directoryResult {
	tenants := slices.Sorted(maps.Keys(l.Directories.Sources))
	all := make([]directoryResult, len(tenants))
	var running errgroup.Group
	running.SetLimit(checksAtOnce)
	for i, tenant := range tenants {
		running.Go(func() error {
			all[i].Directory = policy.TenantOwner + tenant
			if reading, err := readDirectory(ctx, l, resolver, tenant); err != nil {
				all[i].Problem = err.Error()
			} else {
				all[i].Works, all[i].Found = true, describeReading(reading)
			}
			return nil
		})
	}
	_ = running.Wait() // none fails
	return all
}

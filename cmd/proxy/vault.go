package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/site"
	"sluice/internal/mail/mailaddr"
	"sluice/internal/parse/textfile"
	"sluice/internal/store/storemark"
	"sluice/internal/tenant/tenure"
	"sluice/internal/vault"
	"sluice/internal/vault/vaultaccess"
	"sluice/internal/vault/vaultmail"
	"sluice/policy"
	"sluice/store"
)

// vaultCommands are the commands below "sluice vault".
type vaultCommands struct {
	Key    vaultKeyCommand    `cmd:"" help:"Print a new secret key for vault.key."`
	Care   vaultCareCommand   `cmd:"" help:"Bring the stores up to date with each other, and remove what has expired."`
	Delete vaultDeleteCommand `cmd:"" help:"Delete one mailbox's copy of a delivered or sent message, for good."`
	Drop   vaultDropCommand   `cmd:"" help:"Delete a message that is damaged in all stores, or whose key is lost."`
	Erase  vaultEraseCommand  `cmd:"" help:"Delete all quarantined mail and all copies of a mailbox, for good."`
	Pass   vaultPassCommand   `cmd:"" help:"Give the stored mail of somebody who has left, or whose domain has moved, to another mailbox."`
	Export vaultExportCommand `cmd:"" help:"Print the stored copies of a mailbox's mail as an mbox. This needs no running process."`
}

// upkeepWait is how long care and erasing may take: 6 hours, as long as the console allows them.
const upkeepWait = 6 * time.Hour

type vaultKeyCommand struct{}

func (vaultKeyCommand) Run(a *app) error {
	key, err := vault.NewKey()
	if err != nil {
		return err
	}
	return a.print(key)
}

type vaultCareCommand struct {
	JSON bool `help:"Print JSON."`
	adminFlags
}

func (c *vaultCareCommand) Run(a *app) error {
	c.wait = upkeepWait
	var r vault.CareReport
	text, err := c.api(a, http.MethodPost, "/vault/care", nil, nil, &r)
	if err != nil {
		return err
	}
	if !c.JSON {
		text = fmt.Sprintf("entries  %d\ncopied   %d\nremoved  %d\ndamaged  %d", r.Entries, r.Copied, r.Removed, r.Damaged)
	}
	switch err := a.print(text + "\n"); {
	case len(r.Failed) > 0:
		return fmt.Errorf("not brought up to date: %s; the status page says why", strings.Join(r.Failed, ", "))
	case r.Damaged > 0:
		return errors.New("some objects are damaged in all stores that have them; the log names one each minute")
	default:
		return err
	}
}

type vaultDeleteCommand struct {
	ID   string `arg:"" help:"The id of the copy, as in the URL of its page in the console, or in the API's list of copies."`
	Rcpt string `required:"" help:"The mailbox that has the copy." placeholder:"ADDRESS"`
	adminFlags
}

func (c *vaultDeleteCommand) Run(a *app) error {
	c.wait = upkeepWait
	if _, err := c.api(a, http.MethodPost, "/copies/"+url.PathEscape(c.ID)+"/delete", nil, map[string]string{"rcpt": c.Rcpt}, new(struct{})); err != nil {
		return err
	}
	return a.print("Deleted. Other recipients keep their copies, and the history keeps its record.\n")
}

type vaultDropCommand struct {
	Entry string `arg:"" help:"The message's entry in the vault, as the log names it."`
	adminFlags
}

func (c *vaultDropCommand) Run(a *app) error {
	c.wait = upkeepWait
	if _, err := c.api(a, http.MethodDelete, "/vault/entries/"+url.PathEscape(c.Entry), nil, nil, new(struct{})); err != nil {
		return err
	}
	return a.print("Dropped. Neither its sender nor its recipient is told.\n")
}

// personFlags name somebody whose stored mail is meant.
type personFlags struct {
	Address string `arg:"" help:"The mailbox."`
	Holder  string `help:"Whose mail is meant if several people have had the address: present or former. The value former includes people of other tenants." enum:",present,former" default:"" placeholder:"WHO"`
}

func (f *personFlags) values() url.Values {
	if f.Holder == "" {
		return nil
	}
	return url.Values{"holder": {f.Holder}}
}

type vaultPassCommand struct {
	personFlags
	To   string `required:"" help:"The mailbox that gets the mail." placeholder:"ADDRESS"`
	JSON bool   `help:"Print JSON."`
	adminFlags
}

func (c *vaultPassCommand) Run(a *app) error {
	if _, err := parseVaultAddress(c.Address); err != nil {
		return err
	}
	c.wait = upkeepWait
	var r vaultaccess.Passed
	text, err := c.api(a, http.MethodPost, "/vault/"+url.PathEscape(c.Address)+"/pass", c.values(), map[string]string{"to": c.To}, &r)
	if err != nil {
		return err
	}
	if !c.JSON {
		text = fmt.Sprintf("Passed on. Quarantined messages: %d. Copies: %d. Waiting: %d. Left where they were: %d.", r.Held, r.Copies, r.Waiting, r.Left)
	}
	return a.print(text + "\n")
}

type vaultEraseCommand struct {
	personFlags
	JSON bool `help:"Print JSON."`
	adminFlags
}

func (c *vaultEraseCommand) Run(a *app) error {
	if _, err := parseVaultAddress(c.Address); err != nil {
		return err
	}
	c.wait = upkeepWait
	var r struct {
		vault.Erased
		Removed, Remains string
	}
	text, err := c.api(a, http.MethodDelete, "/vault/"+url.PathEscape(c.Address), c.values(), nil, &r)
	if err != nil {
		return err
	}
	if !c.JSON {
		counts := fmt.Sprintf("Quarantined messages: %d. Copies: %d.", r.Held, r.Copies) // all that a pod before 0.9.0 says
		text = cmp.Or(r.Removed, counts) + "\n" + r.Remains
	}
	return a.print(text + "\n")
}

func parseVaultAddress(address string) (policy.Mailbox, error) {
	m, err := policy.ParseMailbox(mailaddr.Lower(address))
	if err != nil || m.Local == "" || m.Domain == "" {
		return m, fmt.Errorf("%q is not the address of a mailbox", address)
	}
	return m, nil
}

type vaultExportCommand struct {
	Config string   `required:"" help:"Configuration file with the stores and vault.key; - is standard input. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	Rcpt   []string `required:"" help:"The mailbox. Repeat it for addresses that the file does not have as its aliases." placeholder:"ADDRESS" sep:"none"`
	Key    string   `help:"File with the secret key for copies under seal_to." placeholder:"FILE"`
	Shelf  string   `help:"What to export: copy (copies of delivered mail), held (quarantined mail) or waiting (the spool)." enum:"copy,held,waiting" default:"copy"`
	Tenant *string  `help:"Export the mail of everybody who has had the address in this tenant. Without this flag, only the mail of the person who has the address now is exported." placeholder:"NAME"`
	configFlags
}

func (c *vaultExportCommand) Run(a *app) error {
	conf, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	tenant, addresses, err := c.findMailbox(conf.Policy)
	if err != nil {
		return err
	}
	v, stores, err := c.openVault(conf)
	if err != nil {
		return err
	}
	done, cancel := context.WithCancel(a.ctx)
	cancel() // an export writes nothing that is worth waiting for
	defer v.Close(done)

	q := vault.Query{Shelf: vault.Shelf(c.Shelf), Scope: vault.OfMailbox(tenant, addresses...)}
	if c.Tenant == nil {
		c.narrow(a, conf, v, stores, &q)
	}
	n, err := v.Export(a.ctx, a.stdout, q)
	fmt.Fprintln(a.stderr, "Messages exported:", n)
	switch {
	case errors.Is(err, vault.ErrOtherKey):
		return fmt.Errorf("%w\nname the file with the secret key for seal_to with --key", err)
	case err == nil && n == 0:
		fmt.Fprintf(a.stderr, "The tenant was %q. Mail is only found under the tenant that had it (--tenant), and with the key in vault.key that sealed it.\n", tenant)
	}
	return err
}

// findMailbox returns where the mail of the recipients may be filed. An address may have been a mailbox of its own
// before it became an alias.
func (c *vaultExportCommand) findMailbox(p *policy.Snapshot) (tenant string, addresses []string, err error) {
	for i, address := range c.Rcpt {
		m, err := parseVaultAddress(address)
		if err != nil {
			return "", nil, fmt.Errorf("--rcpt: %w", err)
		}
		person := p.Person(m)
		if i == 0 {
			tenant = p.TenantOf(person.Domain)
		}
		mailbox := string(person.AppendAddress(nil))
		addresses = append(addresses, mailbox, string(m.AppendAddress(nil)))
		for _, alias := range p.AliasesThrough(person) {
			if string(p.Person(alias).AppendAddress(nil)) == mailbox {
				addresses = append(addresses, string(alias.AppendAddress(nil)))
			}
		}
	}
	if c.Tenant != nil {
		tenant = *c.Tenant
	}
	return tenant, addresses, nil
}

func (c *vaultExportCommand) openVault(conf *assemble.Loaded) (*vault.Vault, []store.Store, error) {
	if !conf.HasVault() {
		return nil, nil, errors.New("this configuration has no vault.key")
	}
	settings := conf.VaultSettings()
	if c.Key != "" {
		text, err := textfile.ReadKey(c.Key)
		if err == nil {
			err = vault.CheckKey(string(text))
		}
		if err != nil {
			return nil, nil, fmt.Errorf("--key: %w", err)
		}
		settings.OwnerKeys = []string{string(text)}
	}
	clock := storemark.NewClock(nil)
	stores, _, err := openStores(conf, clock)
	if err != nil {
		return nil, nil, err
	}
	v, err := vault.New(vault.Options{Stores: store.NewSet(stores...), Settings: settings, Now: clock.Earliest})
	return v, stores, err
}

// openStores opens the stores for a command, which reads their marks and writes none.
func openStores(conf *assemble.Loaded, clock *storemark.Clock) (stores []store.Store, _ *storemark.Set, _ error) {
	marks := storemark.NewSet(storemark.Config{Clock: clock, Log: slog.New(slog.DiscardHandler), ReadOnly: true})
	for i := range conf.Stores {
		s, err := assemble.OpenStore(&conf.Stores[i])
		if err != nil {
			return nil, nil, fmt.Errorf("store %s: %w", conf.Stores[i].Name, err)
		}
		stores = append(stores, marks.Add(s, s))
	}
	return stores, marks, nil
}

// narrow limits an export to the mail of those who have the addresses now, under all names that their tenant has had.
// If the stores do not say who that is, the file alone decides.
func (c *vaultExportCommand) narrow(a *app, conf *assemble.Loaded, v *vault.Vault, stores []store.Store, q *vault.Query) {
	r, err := site.Rehearse(a.ctx, conf, stores)
	if err != nil {
		fmt.Fprintf(a.stderr, "All mail under these addresses is exported, whoever had them: %v.\n", err)
		return
	}
	_, addresses, _ := c.findMailbox(conf.Policy) // it has worked before
	asked := map[string]bool{}
	var tenants []string
	for _, address := range c.Rcpt {
		asked[mailaddr.Fold(address)], asked[vaultmail.Names{Policy: conf.Policy}.Mailbox(address)] = true, true
	}
	for address := range asked {
		tenants = append(tenants, r.Names.TenureOf(address).Names...)
	}
	for old := range tenure.ListGivenUp(r.Names, addresses) {
		addresses = append(addresses, old)
	}
	q.Scope, q.Skip = vault.OfMailboxes(tenants, addresses), func(e vault.Entry) bool {
		e, err := v.Load(a.ctx, e)
		if err != nil {
			return false // the export counts it
		}
		mailbox, standing := tenure.Place(r.Names, e.Card.Mailbox, e.Card.Filing())
		_, ours := r.Names.TenantOf(policy.DomainOf(e.Card.Mailbox)) // the file may be just enough for an export
		return ours && standing > tenure.Lent || !asked[mailbox] && !asked[tenure.FindRecipient(r.Names, e.Card.Mailbox, e.Card.Filing())]
	}
}

// rehearse returns what a file would do to those who have names and mail in its stores.
func rehearse(ctx context.Context, conf *assemble.Loaded, stores []store.Store) (all []site.Effect) {
	if len(stores) == 0 || len(stores) < len(conf.Stores) {
		return nil // one has failed
	}
	r, err := site.Rehearse(ctx, conf, stores)
	if err != nil {
		return []site.Effect{{Text: "What this file does to stored mail and settings is not known: " + err.Error(), Works: true}}
	}
	if !conf.HasVault() {
		if waits, _ := vault.HasWaitingMail(ctx, stores); waits {
			all = append(all, site.Effect{Text: "The stores still have mail that waits for its server, but this file has no vault to deliver it."})
		}
		return append(all, r.Effects(ctx, nil)...)
	}
	v, err := vault.New(vault.Options{Stores: store.NewSet(stores...), Settings: conf.VaultSettings()})
	if err != nil {
		return []site.Effect{{Text: "The vault cannot be opened: " + err.Error()}}
	}
	defer v.Close(ctx)
	return r.Effects(ctx, v)
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/storemark"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/daemon/site"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
)

// vaultCommands are the commands below "sluice vault".
type vaultCommands struct {
	Key    vaultKeyCommand    `cmd:"" help:"Print a new secret key for vault.key."`
	Care   vaultCareCommand   `cmd:"" help:"Bring the stores up to date with each other, and remove what has expired."`
	Delete vaultDeleteCommand `cmd:"" help:"Delete one mailbox's copy of a delivered or sent message, for good."`
	Drop   vaultDropCommand   `cmd:"" help:"Delete a message that is damaged in all stores, or whose key is lost."`
	Erase  vaultEraseCommand  `cmd:"" help:"Delete all quarantined mail and all copies of a mailbox or a tenant, for good."`
	Pass   vaultPassCommand   `cmd:"" help:"Give the stored mail of somebody who has left, or whose domain has moved, to another mailbox."`
	Export vaultExportCommand `cmd:"" help:"Print the stored copies of a mailbox or a tenant as an mbox. This needs no running process."`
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

func holderValues(holder string) url.Values {
	if holder == "" {
		return nil
	}
	return url.Values{"holder": {holder}}
}

type vaultPassCommand struct {
	Address string `arg:"" help:"The mailbox."`
	Holder  string `help:"Whose mail is meant if several people have had the address: present or former. The value former includes people of other tenants." enum:",present,former" default:"" placeholder:"WHO"`
	To      string `required:"" help:"The mailbox that gets the mail." placeholder:"ADDRESS"`
	JSON    bool   `help:"Print JSON."`
	adminFlags
}

func (c *vaultPassCommand) Run(a *app) error {
	if _, err := parseVaultAddress(c.Address); err != nil {
		return err
	}
	c.wait = upkeepWait
	var r vaultaccess.Passed
	text, err := c.api(a, http.MethodPost, "/vault/"+url.PathEscape(c.Address)+"/pass", holderValues(c.Holder), map[string]string{"to": c.To}, &r)
	if err != nil {
		return err
	}
	if !c.JSON {
		text = fmt.Sprintf("Passed on. Quarantined messages: %d. Copies: %d. Waiting: %d. Left where they were: %d.", r.Held, r.Copies, r.Waiting, r.Left)
	}
	return a.print(text + "\n")
}

type vaultEraseCommand struct {
	Address string  `arg:"" optional:"" help:"The mailbox."`
	Tenant  *string `help:"Erase a whole tenant instead, also a deleted one. The command says what it will remove, and asks." placeholder:"NAME"`
	Holder  string  `help:"Whose mail is meant if several have had the address or the tenant's name: present or former. For an address, former includes people of other tenants. For a tenant, it is the one before the present one." enum:",present,former" default:"" placeholder:"WHO"`
	Yes     bool    `help:"Do not ask. Without a terminal, no tenant is erased unless this is given."`
	JSON    bool    `help:"Print JSON."`
	adminFlags
}

func (c *vaultEraseCommand) Validate() error {
	switch {
	case (c.Address == "") == (c.Tenant == nil):
		return errors.New("name either the address of a mailbox, or a tenant with --tenant")
	case c.Tenant != nil && strings.TrimSpace(*c.Tenant) == "":
		return errors.New("--tenant: the name is empty")
	}
	return nil
}

func (c *vaultEraseCommand) Run(a *app) error {
	c.wait = upkeepWait
	if c.Tenant != nil {
		return c.eraseTenant(a)
	}
	if _, err := parseVaultAddress(c.Address); err != nil {
		return err
	}
	var r struct{ Removed, Remains string }
	text, err := c.request(a, "erase", http.MethodDelete, "/vault/"+url.PathEscape(c.Address), &r)
	if err != nil {
		return err
	}
	if !c.JSON {
		text = r.Removed + "\n" + r.Remains
	}
	return a.print(text + "\n")
}

func (c *vaultEraseCommand) eraseTenant(a *app) error {
	path := "/vault/tenants/" + url.PathEscape(*c.Tenant)
	var r struct {
		Plan, Removed, Remains string
		Silent                 []string
	}
	if _, err := c.request(a, "count", http.MethodGet, path, &r); err != nil {
		return err
	}
	fmt.Fprintln(a.stderr, r.Plan)
	if !c.Yes {
		if err := a.confirm("Erase all this?", "erase", "erased"); err != nil {
			return err
		}
	}
	text, err := c.request(a, "erase", http.MethodDelete, path, &r)
	if err != nil {
		return fmt.Errorf("%w\nif the erasure was cut off, run the command again to finish it", err)
	}
	if !c.JSON {
		text = r.Removed + "\n" + r.Remains
	}
	if err := a.print(text + "\n"); err != nil || len(r.Silent) == 0 {
		return err
	}
	return errors.New("the erasure is not complete; run the command again later")
}

// request is api for an erasure. Meanwhile a terminal shows how many messages the pod has examined.
func (c *vaultEraseCommand) request(a *app, label, method, path string, value any) (string, error) {
	address, err := c.address(a)
	if err != nil {
		return "", err
	}
	if scan.IsTerminal(a.stderr) {
		progress := scan.NewProgress(a.stderr, label)
		defer progress.Erase()
		stop := watchExamined(*a, adminFlags{Admin: address}, func(n int) { progress.Add(n, 0) })
		defer stop()
	}
	return c.api(a, method, path, holderValues(c.Holder), nil, value)
}

// watchExamined passes to add how many more messages the pod has examined, until stop is called or the pod does not
// tell.
func watchExamined(a app, pod adminFlags, add func(int)) (stop func()) {
	ctx, cancel := context.WithCancel(a.ctx)
	a.ctx = ctx
	count := func() (int, error) {
		text, err := pod.ask(&a, http.MethodGet, "/-/examined", nil, nil)
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(text)
	}
	now, err := count()
	var watching sync.WaitGroup
	watching.Go(func() {
		for before := now; err == nil && now >= before; now, err = count() { // a new process counts from 0
			add(now - before)
			before = now
			pace.Sleep(ctx, scan.ProgressEvery)
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

func parseVaultAddress(address string) (policy.Mailbox, error) {
	m, err := policy.ParseMailbox(mailaddr.Lower(address))
	if err != nil || m.Local == "" || m.Domain == "" {
		return m, fmt.Errorf("%q is not the address of a mailbox", address)
	}
	return m, nil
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

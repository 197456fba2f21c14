package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/mail/dns"
)

// An Addition gives a host that is set up a store, a scanner or more DNS lists. It removes nothing from the configuration.
type Addition struct {
	plan Plan

	// These are set by draftStore.
	addsFolder bool
	keys       []newKey
}

// HasAddition reports whether an answer is about the store, a scanner or DNS lists.
func (a *Answers) HasAddition() bool { return a.Store+a.Clamd+a.Spamd+a.DNSLists+a.MoreLists != "" }

func (c *Addition) addsStore() bool { return c.addsFolder || len(c.keys) > 0 }

// NewAddition returns nil unless the host has a configuration, and all that is new in the answers can be added to it.
func NewAddition(h *Host, a Answers, toApply bool) *Addition {
	a.recallChange(h, toApply)
	if a.Check() != nil { // NewPlan reports that
		return nil
	}
	if first := readAnswers(h.path(ConfigFile)); first != nil && slices.Equal(a.Domains, first.Domains) { // the first command, with more flags
		a.Domains = nil
		if h.has(dovecotFolder) == (a.Dovecot == yes) {
			a.Dovecot = ""
		}
		for i, f := range a.listFields() {
			if *f.value == *first.listFields()[i].value {
				*f.value = ""
			}
		}
	}
	added := Answers{Store: a.Store, Clamd: a.Clamd, Spamd: a.Spamd, DNSLists: a.DNSLists, MoreLists: a.MoreLists}
	if !h.isConfigured() || a.isEmpty() || a.formatCommand() != added.formatCommand() || slices.Contains([]string{a.Clamd, a.Spamd, a.DNSLists, a.MoreLists}, no) {
		return nil
	}
	return &Addition{plan: Plan{host: h, answers: a}}
}

// Run prints what is to be added. With toApply it adds that, and puts it in force. If that fails, the configuration is as before.
func (c *Addition) Run(ctx context.Context, toApply bool, out io.Writer) error {
	h := c.plan.host
	if !h.IsRoot {
		return errors.New("only root may read the keys in " + configFolder + ". Run it with sudo. Nothing was changed")
	}
	_ = os.Remove(h.path(answersFile)) // else --apply would take an older plan for this one
	old, next, err := c.draft(ctx, out)
	switch err = cmp.Or(ctx.Err(), err); {
	case err != nil:
		return fmt.Errorf("%w\nNothing was changed", err)
	case next == old:
		fmt.Fprintf(out, "Nothing to add. To change what %s has already, edit it.\n", ConfigFile)
		if toApply && c.plan.answers.Store != "" {
			return checkInForce(ctx, h)
		}
		return nil
	case !toApply:
		fmt.Fprintf(out, "Nothing was changed. To add this to %s and put it in force:\n%s", ConfigFile, formatCommands(c.plan.answers.note(h)))
		return nil
	case c.addsStore():
		return c.installStore(ctx, old, next, out)
	}
	if err := replaceConfig(h, old, next); err != nil {
		return err
	}
	isRunning, err := reloadIfRunning(ctx, h)
	if err != nil {
		return errors.Join(err, cmp.Or(replaceConfig(h, next, old), errors.New(ConfigFile+" is as it was")))
	}
	fmt.Fprintln(out, describeReload(isRunning))
	return nil
}

// draft prints what is to be added, and returns the configuration without and with it.
func (c *Addition) draft(ctx context.Context, out io.Writer) (old, next string, err error) {
	p, flag := &c.plan, "clamd"
	if p.answers.Store != "" {
		flag = "store"
	}
	if old, err = readInstalled(p.host, flag); err != nil {
		return "", "", err
	}
	before, err := loadText(old, nil)
	if err != nil {
		return "", "", err
	}
	if next, err = c.draftStore(ctx, old, before); err != nil {
		return "", "", err
	}
	items, err := c.findItems(ctx, before)
	printNotes(out, append(p.changes, p.notes...))
	for i := 0; i < len(items) && err == nil; i++ {
		fmt.Fprintf(out, "To add under %s: %s\n", strings.TrimSuffix(items[i].section+"."+items[i].key, "."), items[i].value)
		next, err = appendItem(next, items[i])
	}
	if err != nil {
		return "", "", err
	}
	next, after, err := c.addKeys(next)
	if err == nil && c.addsStore() {
		fmt.Fprintln(out, strings.Join(c.describeStore(before, after), "\n"))
	}
	return old, next, err
}

// findItems returns what is wanted, answers here, and is not yet in the configuration.
func (c *Addition) findItems(ctx context.Context, conf *assemble.Loaded) (items []listItem, err error) {
	p, h := &c.plan, c.plan.host
	find := func(kind, answer string, usual []string) string {
		if answer == "" || slices.ContainsFunc(conf.Antivirus.Engines, func(e config.Engine) bool { return e.Type == kind }) {
			return ""
		}
		return p.findEngine(ctx, kind, answer, usual)
	}
	p.clamd, p.spamd = find("clamd", p.answers.Clamd, h.Clamd), find("spamd", p.answers.Spamd, h.Spamd)
	for _, engine := range p.formatEngines() {
		items = append(items, listItem{"antivirus", "engines", engine})
	}
	p.checkClamdLimit(int64(conf.Limits.MaxMessage))
	p.checkAccess()
	for _, group := range p.groups {
		if lacksGroup(ctx, h, fmt.Sprint(group)) { // a reload cannot give it one
			p.failf("The service is not in the group of the scanner's socket. Run this, and try again:\n%s", formatCommands(
				fmt.Sprintf(`printf '[Service]\nSupplementaryGroups=%d\n' | install -D -m 644 /dev/stdin %s-%[1]d.conf`, group, strings.TrimSuffix(dropInFile, ".conf")),
				"systemctl daemon-reload && systemctl try-restart sluice"))
		}
	}

	presets := slices.DeleteFunc(p.answers.listPresets(), func(name string) bool {
		draft, err := loadDraft("dns_lists: [{preset: " + name + "}]") // under another name, or with a key, it would count twice
		return err == nil && slices.ContainsFunc(conf.DNSLists, func(l config.DNSList) bool { return l.Zone == draft.DNSLists[0].Zone || l.Preset == name })
	})
	resolver, spare := h.DNS, h.OwnResolver
	if len(conf.DNS.Servers) > 0 { // somebody has chosen these
		resolver, spare = conf.DNSSettings(), ""
	}
	p.resolver = dns.New(resolver)
	defer p.resolver.Close()
	var servers []string
	for _, route := range conf.Routes {
		for _, s := range route.Servers {
			servers = appendNew(servers, string(s.Address))
		}
	}
	p.findLists(ctx, presets, spare, servers...)
	if len(p.dnsLists) == 0 && len(presets) > 0 && len(presets) == len(p.answers.listPresets()) {
		p.failf("None of these DNS lists answers.")
	}
	for _, preset := range p.dnsLists {
		items = append(items, listItem{"dns_lists", "", "{preset: " + preset + "}"})
	}
	if p.ownResolver != "" {
		items = append(items, listItem{"dns", "servers", `"` + p.ownResolver + `"`})
	}
	if len(p.problems) > 0 {
		return nil, errors.New(strings.Join(p.problems, "\n"))
	}
	return items, nil
}

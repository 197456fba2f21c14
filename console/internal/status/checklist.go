package status

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/internal/shell"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/tracking"
)

// States of a step. Records of the kind backend.ChecklistKind have done or skipped as their values.
const (
	stepDone    = "done"
	stepOpen    = "open"
	stepSkipped = "skipped"
	stepTesting = "testing"
)

// allSteps names the record that takes the checklist off the status page: done when it was finished, skipped when
// somebody has hidden it.
const allSteps = "all"

// A step is one row of the checklist.
type step struct {
	Name   string          `json:"name"`
	Title  string          `json:"title"`
	State  string          `json:"state"`
	Checks []backend.Check `json:"checks"`
}

// A Checklist says what is left to do between the installation and a protected domain.
type Checklist struct {
	Steps []step `json:"steps"`
	// Tested is when this pod's tests ended; zero: they are running.
	Tested time.Time `json:"tested,omitzero"`
	// Shadow has the keys that keep the installation in shadow mode.
	Shadow []string    `json:"shadow"`
	Seen   *shadowSeen `json:"seen,omitempty"`

	MayUndo bool         `json:"-"` // the console has ended shadow mode
	Mailbox string       `json:"-"` // for the test virus and the digest
	Saved   *web.Note    `json:"-"`
	Wrong   *web.Failure `json:"-"`
}

// Left returns the number of steps that are neither done nor skipped.
func (l *Checklist) Left() (n int) {
	for _, s := range l.Steps {
		if s.State == stepOpen || s.State == stepTesting {
			n++
		}
	}
	return n
}

// showsChecklist reports whether Status has the checklist: in shadow mode, and afterwards until it is finished, if it
// was begun. So a site that has long been live never gets it.
func (c *Pages) showsChecklist() bool {
	marks := c.readMarks()
	switch {
	case c.backend.Incomplete(), marks[allSteps] == stepSkipped:
		return false
	case slices.Contains(c.backend.Installation().ShadowInForce, "shadow"):
		return true
	}
	return marks[allSteps] == "" && len(marks)+len(c.Book.Of(policy.Everybody, backend.ProtectionKind)) > 0
}

// readMarks returns what is recorded of the steps, by name.
func (c *Pages) readMarks() map[string]string {
	marks := map[string]string{}
	for _, r := range c.Book.Of(policy.Everybody, backend.ChecklistKind) {
		marks[r.Name] = r.Value
	}
	return marks
}

func (c *Pages) mark(q *web.Call, name, state string) error {
	return c.gate.Save(q, []settings.Change{{Owner: policy.Everybody, Kind: backend.ChecklistKind, Name: name, Value: state}})
}

func (c *Pages) showChecklist(q *web.Call) (any, error) { return c.answerChecklist(q, nil, nil) }

// answerChecklist returns the checklist for a program, or the status page with it. saved or err is what a form has led to.
func (c *Pages) answerChecklist(q *web.Call, saved *web.Note, err error) (any, error) {
	if err != nil && q.JSON {
		return nil, err
	}
	status := c.backend.Status(q.Context())
	l := c.makeChecklist(q, status)
	if l.Left() == 0 && c.showsChecklist() {
		_ = c.mark(q, allSteps, stepDone) // else the next view tries again
	}
	if q.JSON {
		return l, nil
	}
	l.Saved = saved
	if err != nil {
		l.Wrong = c.log.FailureOf(err)
	}
	if l.Tested.IsZero() && q.Method == http.MethodGet {
		q.Writer.Header().Set("Refresh", "2; url="+q.URL.Path)
	}
	return &statusPage{status, l}, err
}

func (c *Pages) makeChecklist(q *web.Call, status backend.Status) *Checklist {
	now, marks := c.backend.Installation(), c.readMarks()
	domains, more := c.listTestedDomains()
	found := c.probes.read(c, domains, q.Method != http.MethodGet)
	l := &Checklist{Tested: found.ended, Shadow: append([]string{}, now.ShadowInForce...), Mailbox: cmp.Or(q.Form("to"), c.chooseMailbox(q.Who, domains))}
	l.MayUndo = len(now.ShadowInForce) < len(now.ShadowInFile)
	if len(l.Shadow) > 0 {
		l.Seen = found.seen
	}
	add := func(name, title string, isProbed bool, checks ...backend.Check) {
		s := step{name, title, stepDone, append([]backend.Check{}, checks...)}
		if isProbed && l.Tested.IsZero() {
			s.State = stepTesting
		} else if slices.ContainsFunc(checks, func(c backend.Check) bool { return !c.OK }) {
			s.State = stepOpen
		}
		if s.State != stepDone && marks[name] == stepSkipped {
			s.State = stepSkipped
		}
		l.Steps = append(l.Steps, s)
	}
	marked := func(name, done string, open backend.Check) backend.Check {
		if marks[name] == stepDone {
			return backend.Check{OK: true, Text: done}
		}
		return open
	}
	scope := describeScope(len(domains), more)
	add("server", "Your server answers, and rejects unknown recipients", true, slices.Concat(found.servers, scope)...)
	add("mail", "A test message has arrived, and a test virus would be rejected", true, append(slices.Clip(found.arrival),
		marked("mail", "The test virus would be rejected.", backend.Check{Text: "The test virus, EICAR, is harmless. It is scanned like incoming mail, and not delivered."}))...)
	add("dns", "MX, SPF, DKIM and DMARC are published", true, slices.Concat(found.records, scope)...)
	add("scanners", "DNS lists and antivirus answer", true, slices.Concat(found.scanners, findMissingScanners(status.Layers))...)
	add("mailboxes", "Mailboxes and their aliases are known", false, slices.Concat(c.countMailboxes(domains), scope)...)
	add("digest", "You have seen a digest", false,
		marked("digest", "A sample was sent.", backend.Check{Text: "A digest tells people which of their mail is in quarantine. This one lists a made-up message."}))
	add("backup", "The keys are backed up", false, marked("backup", "An operator has confirmed the backup.", describeBackup(now.ConfigFile)))
	add("protection", "Switch protection on", false, append(listUnrouted(status, now), describeProtection(now, c.backend.Durable()))...)
	return l
}

// maxTestedDomains is the number of domains that the checklist tests: 5. Each costs sessions with its server.
const maxTestedDomains = 5

func (c *Pages) listTestedDomains() (domains []string, more bool) {
	for t := range c.backend.EachTenant {
		domains = append(domains, t.Domains...)
		if len(domains) > maxTestedDomains {
			return domains[:maxTestedDomains], true
		}
	}
	return domains, false
}

// describeScope returns a line if the tested domains are none, or not all.
func describeScope(tested int, more bool) []backend.Check {
	switch {
	case tested == 0:
		return []backend.Check{{Text: "There is no domain to test. Patterns are not tested."}}
	case more:
		return []backend.Check{{OK: true, Text: fmt.Sprintf("Only the first %d domains are tested.", tested)}}
	}
	return nil
}

// chooseMailbox returns the mailbox that tests are for unless another is named.
func (c *Pages) chooseMailbox(p *web.Person, domains []string) string {
	for _, address := range append([]string{p.Mailbox}, c.setup.Operators()...) {
		if _, ours := c.backend.TenantOf(policy.DomainOf(address)); ours && address != "" {
			return address
		}
	}
	if len(domains) == 0 {
		return ""
	}
	return "postmaster@" + domains[0]
}

func findMissingScanners(layers []backend.Layer) (all []backend.Check) {
	for _, l := range layers {
		switch {
		case l.On:
		case l.Name == "lists" || l.Name == "antivirus":
			all = append(all, backend.Check{Text: l.How, Copy: l.Setting})
		case l.Name == "llm": // it leaves no step open
			all = append(all, backend.Check{OK: true, Text: "A language model is optional. To add one, see “Checks that are off”."})
		}
	}
	return all
}

func (c *Pages) countMailboxes(domains []string) (all []backend.Check) {
	counted := map[string]bool{}
	for _, domain := range domains {
		tenant, _ := c.backend.TenantOf(domain)
		if counted[tenant] {
			continue
		}
		counted[tenant] = true
		n := mailboxes.List{Index: c.setup.MailboxIndex(), Tenant: tenant}.Size()
		check := backend.Check{OK: n > 0, Text: fmt.Sprintf("Addresses in the list for %s: %d.", domain, n), Link: web.OwnerPath(web.MailboxesPath, policy.TenantOwner+tenant)}
		if n == 0 {
			check.Text = "The list for " + domain + " is empty. Import your server’s mailboxes, so that a person with several addresses has one quarantine."
		}
		all = append(all, check)
	}
	return all
}

func describeBackup(configFile string) backend.Check {
	check := backend.Check{Text: "Keep the configuration, and each key file that it names, on another machine. Without them nobody can read what is stored. " +
		"Sluice cannot test this."}
	if folder := filepath.Dir(configFile); configFile != "" && folder != "/" && folder != "/etc" {
		check.Copy = "(umask 077; tar -chzf sluice-keys.tar.gz " + shell.QuoteWord(folder) + ")"
	}
	return check
}

// listUnrouted returns a line for each kind of mail that waits for want of a route.
func listUnrouted(status backend.Status, now backend.Installation) (all []backend.Check) {
	for _, p := range status.Problems {
		isUnrouted := p.Code == problem.MailUnrouted || p.Code == problem.RouteLost
		if isUnrouted && slices.Contains(now.ShadowInForce, "shadow") { // afterwards, a stranger's MX record must not undo the step
			all = append(all, backend.Check{Text: p.What + ". " + p.Remedy})
		}
	}
	return all
}

func describeProtection(now backend.Installation, isDurable bool) backend.Check {
	var check backend.Check
	if !isDurable && now.ConfigFile != "" && len(now.ShadowInFile) > 0 {
		check.Copy = `sed -i -E 's/^( {0,2}|outgoing: [{])shadow: true/\1shadow: false/' ` + shell.QuoteWord(now.ConfigFile) + "\nsluice reload --config " + shell.QuoteWord(now.ConfigFile)
	}
	switch {
	case len(now.ShadowInFile) == 0:
		check.OK, check.Text = true, "Protection is on."
	case len(now.ShadowInForce) > 0:
		check.Text = "Sluice starts to stop spam in " + strings.NewReplacer("outgoing.shadow", "outgoing", "shadow", "incoming").Replace(strings.Join(now.ShadowInForce, " and ")) +
			" mail. Routes, tenants and rules that have their own shadow mode keep it."
		if !isDurable {
			check.Text += " As nothing is stored, that lasts only until Sluice stops. To keep protection on, change the configuration file."
		}
	case isDurable:
		check.OK, check.Text = true, "Protection is on, though the configuration file says “shadow: true”. Take that out when you next edit it: "+
			"if Sluice starts while its stored settings cannot be read, it goes by the file."
	default:
		check.Text = "Protection is on until Sluice stops, as nothing is stored. To keep it on, change the configuration file."
	}
	return check
}

// Skippable are the steps that a site may do without.
var Skippable = []string{"server", "mail", "dns", "scanners", "mailboxes", "digest", "backup"}

// workChecklist carries out what a button of the checklist asks for.
func (c *Pages) workChecklist(q *web.Call) (any, error) {
	in := struct {
		Do   string `json:"do"`
		Step string `json:"step"`
		To   string `json:"to"`
	}{q.Form("do"), q.Form("step"), q.Form("to")}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	var saved *web.Note
	var err error
	switch in.Do {
	case "test":
		c.probes.forget()
		if !q.JSON {
			return web.Redirect(web.ChecklistPath), nil
		}
	case "virus":
		saved, err = &web.Note{Head: "The test virus would be rejected"}, c.tryMailbox(q, "mail", in.To, c.backend.ScanTestVirus)
	case "digest":
		saved, err = &web.Note{Head: "The digest is sent"}, c.tryMailbox(q, "digest", in.To, c.backend.SendSampleDigest)
	case "backup":
		err = c.mark(q, "backup", stepDone)
	case "skip", "reopen":
		if !slices.Contains(Skippable, in.Step) {
			return nil, web.BadInput("step", "This must be one of "+strings.Join(Skippable, ", ")+".")
		}
		err = c.mark(q, in.Step, map[string]string{"skip": stepSkipped}[in.Do])
	case "hide":
		if err = c.mark(q, allSteps, stepSkipped); err == nil && !q.JSON {
			return web.Redirect("/status"), nil
		}
	default:
		return nil, web.BadInput("do", "This must be test, virus, digest, backup, skip, reopen or hide.")
	}
	if err != nil {
		saved = nil
	}
	return c.answerChecklist(q, saved, err)
}

// tryMailbox runs a test for one of our mailboxes, and marks a step as done if it passes. to may be empty.
func (c *Pages) tryMailbox(q *web.Call, step, to string, test func(context.Context, string) error) error {
	domains, _ := c.listTestedDomains()
	mailbox, err := c.rights.Mailbox(cmp.Or(to, c.chooseMailbox(q.Who, domains)))
	if _, ours := c.backend.TenantOf(policy.DomainOf(mailbox)); err != nil || !ours {
		return web.BadInput("to", "Name a mailbox in one of your domains.")
	}
	ctx, cancel := context.WithTimeout(q.Context(), probeWait)
	defer cancel()
	if err := test(ctx, mailbox); err != nil {
		return web.Conflict("", tracking.Sentence(web.Plain(err.Error())))
	}
	return c.mark(q, step, stepDone)
}

// switchProtection ends the shadow mode of the file's top level, or brings it back.
func (c *Pages) switchProtection(q *web.Call) (any, error) {
	var in struct {
		On *bool `json:"on"`
	}
	if on := q.Form("on"); on == "true" || on == "false" {
		in.On = new(on == "true")
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	change := settings.Change{Owner: policy.Everybody, Kind: backend.ProtectionKind}
	saved, inFile := &web.Note{Head: "Shadow mode is back"}, c.backend.Installation().ShadowInFile
	switch {
	case in.On == nil:
		return nil, web.BadInput("on", "This must be true or false.")
	case *in.On:
		saved.Head, change.Value = "Protection is on", strings.Join(inFile, " ")
	case len(inFile) == 0:
		return nil, web.Conflict("on", "The configuration file has no shadow mode to go back to. Set “shadow: true” there.")
	}
	if err := c.gate.Save(q, []settings.Change{change}); err != nil {
		return c.answerChecklist(q, nil, err)
	}
	return c.answerChecklist(q, saved, nil)
}

// A statusPage is the page Status.
type statusPage struct {
	backend.Status
	Checklist *Checklist // nil: it is not shown
}

// status shows what is wrong now, on all pods.
func (c *Pages) status(q *web.Call) (any, error) {
	switch {
	case q.JSON:
		return c.backend.Status(q.Context()), nil
	case !c.showsChecklist():
		return &statusPage{Status: c.backend.Status(q.Context())}, nil
	}
	return c.showChecklist(q)
}

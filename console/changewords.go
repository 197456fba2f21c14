package console

import (
	"cmp"
	"strings"
	"time"

	"sluice/console/internal/heldmail"
	"sluice/console/internal/web"
	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/routing"
	"sluice/internal/tenant/ruleset"
	"sluice/internal/tenant/tenure"
	"sluice/internal/ui/backend"
	"sluice/internal/ui/language"
	"sluice/internal/ui/lesson"
	"sluice/quarantine"
	"sluice/settings"
)

// kindWords describe changes by kind. %s is the name of what was changed.
var kindWords = map[string]struct {
	set     string
	removed string // "": as set
	values  bool   // the values before and after are shown as well
}{
	settings.Allow:        {"%s allowed", "%s no longer allowed", false},
	settings.Block:        {"%s blocked", "%s no longer blocked", false},
	banlist.Setting:       {"Banned", "No longer banned", false},
	ruleset.Rule:          {"Rule saved", "Rule removed", false},
	ruleset.Exception:     {"Exception saved", "Exception removed", false},
	ruleset.ProtectedName: {"Name protected", "Name no longer protected", false},
	routing.TLS:           {"TLS to the mail servers", "", true},
	routing.Domain:        {"Domain %s added", "Domain %s removed", false},
	settings.Threshold:    {"Points for %s", "", true},
	settings.Sensitivity:  {"How strict", "", true},
	settings.SubjectMark:  {"Mark in front of subjects", "", true},
	settings.Digest:       {"Digest", "", true},
	settings.Language:     {"Language", "", true},
	settings.Brand:        {"The brand’s %s set", "The brand’s %s reset", false},
	settings.OIDC:         {"Single sign-on changed", "", false},
	settings.Alias:        {"Alias %s", "Alias %s removed", true},
	settings.Servers:      {"Mail servers", "", true},
	settings.Admin:        {"%s is an admin", "%s is no longer an admin", false},
	settings.Helpdesk:     {"%s belongs to the helpdesk", "%s no longer belongs to the helpdesk", false},
	factor.Setting:        {"A second factor required of staff", "A second factor no longer required", false},
	factor.Kind:           {"Second factor set up", "Second factor removed", false},
	settings.Tenant:       {"Tenant added", "Tenant deleted", false},
	settings.Domain:       {"Domain added", "Domain removed", false},
	settings.Key:          {"The setting %s", "", true},
	settings.Spool:        {"Spool", "", true},
	settings.Token:        {"The token %s set", "The token %s revoked", false},
	settings.Client:       {"The client %s set", "The client %s removed", false},
	settings.DKIM:         {"The DKIM key %s set", "The DKIM key %s deleted", false},
	settings.Release:      {"A held message released", "", false},
	settings.Ask:          {"A held message asked for", "", false},
	settings.Delete:       {"A held message deleted", "A held message no longer deleted", false},
	settings.Read:         {"A message read", "", false},
	settings.Search:       {"Mail searched for “%s”", "", false},
	settings.Download:     {"A message downloaded", "", false},
	settings.Restore:      {"Restored: %s", "", false},
	settings.Erase:        {"All stored mail of %s erased", "", false},
	tenure.PassedOn:       {"Stored mail passed on: %s", "", false},
	settings.SignIn:       {"A sign-in link made for %s", "", false},
	settings.Resume:       {"The suspension of %s ended", "", false},
	lesson.Change:         {"Learning from stored mail: %s", "", false},
	settings.Mailboxes:    {"Mailboxes: %s", "", false},
	settings.Recipients:   {"Who says which recipients exist", "", true},
	settings.LDAP:         {"The settings of the directory changed", "", false},

	backend.ProtectionKind: {"Protection switched on", "Shadow mode as in the configuration file", false},
	backend.ForwardingKind: {"Forwarding allowed", "Forwarding as in the configuration file", false},
	backend.SummaryKind:    {"Weekly summary on", "Weekly summary off", false},
	backend.ChecklistKind:  {"Checklist: %s ticked off", "Checklist: %s open again", false},
	backend.LLMKind:        {"Language model turned off", "Language model as the operator has set it", false},
	backend.RejectionKind:  {"Copies of %s rejected", "Copies of %s no longer rejected", false},
	backend.AppealKind:     {"Operators asked to end a rejection", "Request to end a rejection declined or withdrawn", false},
}

// thresholdWords say what each threshold is for.
var thresholdWords = map[string]string{"tag": "tagging", "quarantine": "quarantining", "reject": "rejecting", "greylist": "greylisting"}

// Word describes the change.
func (c change) Word() string {
	k := kindWords[c.Kind]
	words := k.set
	if c.After == "" || c.Kind == backend.RejectionKind && c.After == backend.RejectionEnded {
		words = cmp.Or(k.removed, k.set)
	}
	if c.Kind == settings.Restore && c.MessagePath() != "" {
		return "A message restored"
	}
	if web.IsAccess(c.Kind) && c.Kind != backend.RejectionKind {
		return strings.ReplaceAll(words, "%s", web.Plain(c.accessed()))
	}
	return strings.ReplaceAll(words, "%s", cmp.Or(thresholdWords[c.Name], web.Plain(c.Name)))
}

// Values reports whether to show the values before and after.
func (c change) Values() bool {
	return kindWords[c.Kind].values && (c.Kind != settings.Alias || c.After != "")
}

// accessed returns what a record of access is about. If the mailbox has too many, that is not its name.
func (c change) accessed() string {
	if c.After != "yes" {
		return c.After
	}
	return c.Name
}

// MessagePath returns the path of the stored message that a record of access is about, that of a rejection, or "".
func (c change) MessagePath() string {
	if c.Kind == backend.RejectionKind {
		return c.rejectionPath()
	}
	if c.Kind != settings.Read && c.Kind != settings.Download && c.Kind != settings.Restore || !web.IsMailbox(c.Owner) {
		return ""
	}
	for _, s := range []*heldmail.Shelf{heldmail.HeldShelf, heldmail.CopyShelf, heldmail.WaitingShelf} {
		if strings.HasPrefix(c.accessed(), string(s.Kind)+"_") { // as the vault's ids begin
			return s.Link(quarantine.Held{ID: c.accessed(), Rcpt: c.Owner})
		}
	}
	return ""
}

// rejectionPath returns the page of what a change about a rejection names, or "" if there is none.
func (c change) rejectionPath() string {
	switch {
	case strings.Contains(c.Name, "."):
		return "/mail/" + c.Name
	case c.After == "yes":
		return web.ReportsPath + "/" + c.Name
	}
	return ""
}

func (v *settingsView) ChangeDays(c []change) []web.Day[change] {
	return web.ByDay(v.View, c, func(c change) time.Time { return c.Time })
}

// ValueOf returns the value of a change for people.
func (v *settingsView) ValueOf(kind, value string) string {
	if l := language.Named(value); kind == settings.Language && l != nil {
		return l.Name
	}
	if kind == settings.Sensitivity && v.Language().Code != language.English.Code {
		return v.Language().Text(language.Capitalise(value))
	}
	return value
}

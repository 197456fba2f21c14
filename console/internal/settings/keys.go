package settings

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/provision"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
)

// A keyForm is the field of a key of package provision.
type keyForm struct {
	Title, Hint string
	Example     string         // only if it is typed in JSON
	Menu        []web.MenuItem // the default comes first
}

var offOrOn = makeMenu("false", "Off", "true", "On")

// keyForms has a row for each of provision.Keys.
var keyForms = map[string]keyForm{
	"quarantine":      {Title: "Quarantine", Hint: "Where quarantined mail is kept.", Menu: makeMenu("", "None", "vault", "In the vault", "sender", "With its sender")},
	"copies":          {Title: "Copies", Hint: "Keep an encrypted copy of delivered mail.", Menu: offOrOn},
	"seal_to":         {Title: "Own keys for copies", Hint: "Public age keys that alone open new copies. The console then cannot search or restore them.", Example: `["age1…"]`},
	"spool":           {Title: "Spool", Hint: "Take mail for added domains while their servers are down. false turns it off.", Example: `{"after": "5m", "keep": "14d"}`},
	"outgoing":        {Title: "Limits for outgoing mail", Hint: "Rates, suspension and data loss prevention (DLP).", Example: `{"per_sender": "500/1h", "per_tenant": "10000/1h"}`},
	"may":             {Title: "Rights", Hint: "What users and admins may change themselves.", Example: `{"admins": ["lists", "settings", "aliases", "people", "outgoing"]}`},
	"groups":          {Title: "Groups", Hint: "Mailboxes that share settings. They replace the groups of the configuration file.", Example: `[{"name": "finance", "members": ["ann@example.org"], "sensitivity": "strict"}]`},
	"protected_names": {Title: "Protected names", Hint: "Mail of anybody else with such a name in From is tagged.", Example: `[{"name": "Ann Smith", "addresses": ["ann@example.org"]}]`},
	"greylist":        {Title: "Greylisting", Hint: "Defers mail from new senders until they try again.", Menu: makeMenu("off", "Off", "doubt", "Suspicious new senders", "all", "All new senders")},
	"sensitivity":     {Title: "Sensitivity", Hint: "For mailboxes that have not chosen one.", Menu: makeMenu("normal", "Normal", "relaxed", "Relaxed", "strict", "Strict")},
	"contact":         {Title: "Contact", Hint: "A web page or a phone number for senders of rejected mail."},
	"attachments":     {Title: "Attachments", Hint: "Files that are rejected.", Example: `{"ban": {"extensions": ["iso"]}}`},
	"rules":           {Title: "Rules", Hint: "What is set under Rule points comes first.", Example: `{"pdf.script": {"off": true}}`},
	"user_rules":      {Title: "Custom rules", Hint: "They apply in addition to inherited ones.", Example: `[{"name": "offer", "when": "header('subject') contains 'offer'", "score": 3}]`},
	"ambiguity":       {Title: "Ambiguous content", Hint: "Content that mail clients read in different ways.", Menu: makeMenu("scan", "Scan every reading", "reject", "Reject")},
	"over_limit":      {Title: "Oversized content", Hint: "Content beyond the limits for unpacking.", Menu: makeMenu("reject", "Reject", "tag", "Tag", "accept", "Accept")},
	"unscannable":     {Title: "Unscanned content", Hint: "Content that too few antivirus engines could scan.", Menu: makeMenu("closed", "Defer or reject", "tag", "Tag", "open", "Let the points decide")},
	"shadow":          {Title: "Shadow mode", Hint: "Deliver all mail unchanged. An inherited On comes first.", Menu: offOrOn},
	"soft":            {Title: "Soft mode", Hint: "Defer instead of rejecting. An inherited On comes first.", Menu: offOrOn},
}

// formatKey returns a key as its field shows it, or "" if l does not set it.
func (l layer) formatKey(name string) (text string) {
	value := []byte(l.keys[name])
	var greylist struct{ Mode string }
	switch f := l.file; {
	case name == "sensitivity" && l.Sensitivity != "":
		return l.Sensitivity
	case f != nil && name == "copies" && f.Copies != nil:
		return strconv.FormatBool(*f.Copies)
	case f != nil && (name == "shadow" && f.Shadow || name == "soft" && f.Soft):
		return "true"
	case f != nil && keyForms[name].Example == "":
		return map[string]string{
			"quarantine": f.Quarantine, "greylist": string(f.Greylist.Mode), "contact": f.Contact,
			"ambiguity": string(f.Ambiguity), "over_limit": string(f.OverLimit), "unscannable": string(f.Unscannable),
		}[name]
	case name == "greylist" && json.Unmarshal(value, &greylist) == nil:
		return greylist.Mode
	case keyForms[name].Example == "" && json.Unmarshal(value, &text) == nil:
		return text
	}
	var wide bytes.Buffer
	_ = json.Indent(&wide, value, "", "  ") // it was checked, or is empty
	return wide.String()
}

func (all layers) traceKey(name string) *field {
	form := keyForms[name]
	f := field{Name: name, Label: form.Title, Hint: form.Hint, Menu: form.Menu}
	if form.Menu != nil {
		f.Value = form.Menu[0].Value
	} else if form.Example != "" { // these add up over the levels, but replace the file's value at their own
		all, f.Kind, f.Source, f.Hint = all[len(all)-2:], "lines", "Not set here", f.Hint+" Such as "+form.Example
	}
	return all.trace(f, func(l layer) string { return l.formatKey(name) })
}

func (c *Pages) listAdvancedCards(q *web.Call, page *SettingsPage, from layers) []card {
	plain, typed := card{ID: "handling", Title: "Mail handling"}, card{ID: "json", Title: "Further settings, in JSON"}
	file := &from[len(from)-2]
	if q.Who.All { // nobody else has a field for them
		file.keys = encodeKeys(c.backend.WrittenKeys(page.Owner))
	}
	for _, key := range provision.Keys {
		f := from.traceKey(key.Name)
		_, exists := provision.FindKey(page.Owner, key.Name)
		switch f.IsLocked = !c.mayProvide(q.Who, page.Owner, key.Name); {
		case !exists, f.IsLocked && !f.IsSet:
		case key.Name == "greylist", key.Name == ruleset.FileTypesKey: // other sections have their fields
		case (key.Name == "protected_names" || key.Name == "user_rules") && !f.IsSet: // Files and rules cannot remove the API's
		case f.Kind == "lines":
			if !f.IsSet && settings.Validate(key.Change(page.Owner, file.keys[key.Name])) != nil { // it could make the whole form too large
				f.IsLocked, f.Hint = true, "This is longer than 64 KiB, so change it in the configuration file."
			}
			typed.Fields = append(typed.Fields, f)
		default:
			plain.Fields = append(plain.Fields, f)
		}
	}
	for name := range providedLists {
		page.May[name] = c.mayProvide(q.Who, page.Owner, name)
	}
	return []card{plain, typed}
}

// encodeKeys returns the JSON of each value. The < and & of expressions stay readable.
func encodeKeys(values map[string]any) map[string]string {
	all := map[string]string{}
	for name, value := range values {
		var text strings.Builder
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(false)
		_ = e.Encode(value) // the file has only what JSON can have
		all[name] = strings.TrimSpace(text.String())
	}
	return all
}

// maskedSecret matches what a field shows in place of a password or a key in the configuration file.
var maskedSecret = regexp.MustCompile(`\[redacted\]|xxxxx@|=xxxxx`)

// filledKey returns the value of a key for what its field has.
func (c *Pages) filledKey(owner, name, text string) (any, error) {
	_, part, _ := ruleset.ParseRuleKey(name)
	switch delay := c.backend.OwnLevel(owner).Greylist.Delay; {
	case text == "":
		return nil, nil
	case maskedSecret.MatchString(text):
		return nil, web.BadInput(name, "“"+maskedSecret.FindString(text)+"” hides a part of the configuration file that looks like a secret. Enter that part again.")
	case part == "score":
		return parsePoints(name, text)
	case keyForms[name].Example != "", text == "true", text == "false", strings.ContainsAny(text[:1], `"{`):
		if !json.Valid([]byte(text)) {
			return nil, web.BadInput(name, "This is not JSON.")
		}
		return json.RawMessage(text), nil
	case name == "greylist" && delay != 0: // the key replaces both
		return map[string]string{"mode": text, "delay": delay.String()}, nil
	}
	return text, nil
}

package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/mailboxes"
	"sluice/console/internal/web"
	"sluice/internal/pemfile"
	"sluice/policy"
	"sluice/tracking"
)

// RecipientsOf returns the setting recipients in force for a tenant, given as an owner.
func (c *Pages) RecipientsOf(owner string) string {
	set, file := c.recipientsAt(owner)
	return cmp.Or(set, file, mailboxes.Server)
}

// recipientsAt returns the setting recipients as people have set it, and as the file has.
func (c *Pages) recipientsAt(owner string) (set, file string) {
	for _, r := range c.Book.Of(owner, settings.Recipients) {
		set = r.Value
	}
	if c.backend.FileRecipients(strings.TrimPrefix(owner, policy.TenantOwner)) == mailboxes.Listed {
		file = mailboxes.Listed
	}
	return set, file
}

// SavedDirectory returns the setting ldap that an operator has saved for a tenant, given as an owner, or nil.
func (c *Pages) SavedDirectory(owner string) *directory.Source {
	index := c.setup.MailboxIndex()
	source, _ := directory.Parse(index.Directory(strings.TrimPrefix(owner, policy.TenantOwner)))
	return source
}

// addListSettings adds recipients and ldap to a tenant's settings. Only operators see ldap, and nobody its password.
func (c *Pages) addListSettings(page *SettingsPage, p *web.Person) {
	if !strings.HasPrefix(page.Owner, policy.TenantOwner) {
		return
	}
	page.Set.Recipients, page.File.Recipients = c.recipientsAt(page.Owner)
	page.Now.Recipients = c.RecipientsOf(page.Owner)
	if source := c.SavedDirectory(page.Owner); source != nil && p.All {
		source.Password = ""
		page.Set.LDAP = json.RawMessage(source.Text())
		page.Now.LDAP = page.Set.LDAP
	}
}

// changeLDAP returns the changes that set a tenant's directory. The saved password stays if none is given,
// but is never sent to another server or for another account.
func (c *Pages) changeLDAP(owner string, raw json.RawMessage) ([]settings.Change, error) {
	refuse := func(e *directory.SettingError) error {
		return web.BadInput(strings.TrimSuffix("ldap."+e.Key, "."), tracking.Sentence(e.Problem))
	}
	source, err := directory.Parse(string(raw))
	if wrong, ok := errors.AsType[*directory.SettingError](err); ok {
		return nil, refuse(wrong)
	}
	if old := c.SavedDirectory(owner); old != nil && source.Password == "" && source.URL == old.URL && source.Bind == old.Bind {
		source.Password = old.Password
	}
	if source.CA, err = convertCA("ldap.ca", source.CA); err != nil {
		return nil, err
	}
	if wrong := source.Check(); len(wrong) > 0 {
		return nil, refuse(wrong[0])
	}
	return settings.LDAPChanges(owner, source.Text()), nil
}

// convertCA returns the text of authorities as ordinary PEM, which pods of all versions read.
func convertCA(field, text string) (string, error) {
	converted, err := pemfile.Convert([]byte(text))
	if err != nil {
		return "", web.BadInput(field, tracking.Sentence(err.Error()))
	}
	return cmp.Or(string(converted), text), nil // blanks must not come to mean the system's
}

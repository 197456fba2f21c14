package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"sluice/internal/tenant/directory"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// A directoryState says how a directory was last read.
type directoryState struct {
	State     string    `json:"state"` // ok, doubted, failed or unknown
	Time      time.Time `json:"time,omitzero"`
	Error     string    `json:"error,omitempty"`
	Mailboxes int       `json:"found"`
	listChange
}

func stateOfDirectory(o directory.Outcome) *directoryState {
	r := &directoryState{"ok", o.Time.UTC(), o.Error, o.Mailboxes, listChange{o.Added, o.Changed, o.Removed}}
	switch {
	case o.Time.IsZero():
		r.State = "unknown"
	case o.Doubted:
		r.State = "doubted"
	case o.Error != "":
		r.State = "failed"
	}
	return r
}

// lastReading returns nil for a tenant without a directory.
func (c *Console) lastReading(tenant string) *directoryState {
	if o, has := c.site.LastReading(tenant); has {
		return stateOfDirectory(o)
	}
	return nil
}

var errNoDirectory = &failure{Status: http.StatusConflict, Text: "There is no directory to read: ldap is not set."}

// syncWait is how long the answer to a sync may take: a reading in progress, its own, and the stores.
const syncWait = 5 * time.Minute

// syncMailboxes reads a directory now.
func (c *Console) syncMailboxes(q *call) (any, error) {
	list, _, err := c.listToChange(q)
	if err != nil {
		return nil, err
	}
	var in struct {
		Force bool `json:"force"`
	}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	return c.readDirectory(q, list.Tenant, in.Force)
}

func (c *Console) readDirectory(q *call, tenant string, force bool) (*directoryState, error) {
	_, _ = io.Copy(io.Discard, q.Body) // or the time limit for reading it would end the request
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(syncWait))
	switch o, err := c.site.SyncDirectory(q.Context(), tenant, force); {
	case errors.Is(err, directory.ErrNone):
		return nil, errNoDirectory
	case err != nil:
		return nil, errIncomplete
	case o.Doubted:
		return nil, &failure{Status: http.StatusConflict, Text: "No mailbox was removed, as the sync may be wrong: " + o.Error + `. If it is right, repeat it with "force".`}
	case o.Error != "":
		return nil, &failure{Status: http.StatusServiceUnavailable, Text: "The directory cannot be read, and nothing was changed: " + o.Error + "."}
	default:
		return stateOfDirectory(o), nil
	}
}

// recipientsOf returns the setting recipients in force for a tenant, given as an owner.
func (c *Console) recipientsOf(owner string) string {
	set, file := c.recipientsAt(owner)
	return cmp.Or(set, file, mailboxes.Server)
}

// recipientsAt returns the setting recipients as people have set it, and as the file has.
func (c *Console) recipientsAt(owner string) (set, file string) {
	for _, r := range c.Book.Of(owner, settings.Recipients) {
		set = r.Value
	}
	if c.site.FileRecipients(strings.TrimPrefix(owner, policy.TenantOwner)) == mailboxes.Listed {
		file = mailboxes.Listed
	}
	return set, file
}

// savedDirectory returns the setting ldap that an operator has saved for a tenant, given as an owner, or nil.
func (c *Console) savedDirectory(owner string) *directory.Source {
	index := c.lists.MailboxIndex()
	if index == nil {
		return nil
	}
	source, _ := directory.Parse(index.Directory(strings.TrimPrefix(owner, policy.TenantOwner)))
	return source
}

// addListSettings adds recipients and ldap to a tenant's settings. Only operators see ldap, and nobody its password.
func (c *Console) addListSettings(page *settingsPage, p *person) {
	if !strings.HasPrefix(page.Owner, policy.TenantOwner) {
		return
	}
	page.Set.Recipients, page.File.Recipients = c.recipientsAt(page.Owner)
	page.Now.Recipients = c.recipientsOf(page.Owner)
	if source := c.savedDirectory(page.Owner); source != nil && p.all {
		source.Password = ""
		page.Set.LDAP = json.RawMessage(source.Text())
		page.Now.LDAP = page.Set.LDAP
	}
}

// changeLDAP returns the changes that set a tenant's directory. The saved password stays if none is given,
// but is never sent to another server or for another account.
func (c *Console) changeLDAP(owner string, raw json.RawMessage) ([]settings.Change, error) {
	refuse := func(e *directory.SettingError) error {
		return badInput(strings.TrimSuffix("ldap."+e.Key, "."), tracking.Sentence(e.Problem))
	}
	source, err := directory.Parse(string(raw))
	if wrong, ok := errors.AsType[*directory.SettingError](err); ok {
		return nil, refuse(wrong)
	}
	if old := c.savedDirectory(owner); old != nil && source.Password == "" && source.URL == old.URL && source.Bind == old.Bind {
		source.Password = old.Password
	}
	if wrong := source.Check(); len(wrong) > 0 {
		return nil, refuse(wrong[0])
	}
	return settings.LDAPChanges(owner, source.Text()), nil
}

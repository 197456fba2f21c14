package console

import (
	"errors"
	"io"
	"net/http"
	"time"

	"sluice/internal/tenant/directory"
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
func (c *tenantsPages) lastReading(tenant string) *directoryState {
	if o, has := c.site.LastReading(tenant); has {
		return stateOfDirectory(o)
	}
	return nil
}

var errNoDirectory = &failure{Status: http.StatusConflict, Text: "There is no directory to read: ldap is not set."}

// syncWait is how long the answer to a sync may take: a reading in progress, its own, and the stores.
const syncWait = 5 * time.Minute

// syncMailboxes reads a directory now.
func (c *tenantsPages) syncMailboxes(q *call) (any, error) {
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

func (c *tenantsPages) readDirectory(q *call, tenant string, force bool) (*directoryState, error) {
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

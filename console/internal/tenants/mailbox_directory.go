package tenants

import (
	"errors"
	"io"
	"net/http"
	"time"

	"sluice/config/tenant/directory"
	"sluice/console/internal/web"
)

// A directoryState says how a directory was last read.
type directoryState struct {
	State     string    `json:"state"` // ok, doubted, failed or unknown
	Time      time.Time `json:"time,omitzero"`
	Error     string    `json:"error,omitempty"`
	Mailboxes int       `json:"found"`
	web.ListChange
}

func stateOfDirectory(o directory.Outcome) *directoryState {
	r := &directoryState{"ok", o.Time.UTC(), o.Error, o.Mailboxes, web.ListChange{Added: o.Added, Changed: o.Changed, Removed: o.Removed}}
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
func (c *Pages) lastReading(tenant string) *directoryState {
	if o, has := c.backend.LastReading(tenant); has {
		return stateOfDirectory(o)
	}
	return nil
}

var errNoDirectory = &web.Failure{Status: http.StatusConflict, Text: "There is no directory to read: ldap is not set."}

// syncWait is how long the answer to a sync may take: a reading in progress, its own, and the stores.
const syncWait = 5 * time.Minute

// syncMailboxes reads a directory now.
func (c *Pages) syncMailboxes(q *web.Call) (any, error) {
	list, _, err := c.listToChange(q)
	if err != nil {
		return nil, err
	}
	var in struct {
		Force bool `json:"force"`
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	return c.readDirectory(q, list.Tenant, in.Force)
}

func (c *Pages) readDirectory(q *web.Call, tenant string, force bool) (*directoryState, error) {
	_, _ = io.Copy(io.Discard, q.Body) // or the time limit for reading it would end the request
	_ = http.NewResponseController(q.Writer).SetWriteDeadline(time.Now().Add(syncWait))
	switch o, err := c.backend.SyncDirectory(q.Context(), tenant, force); {
	case errors.Is(err, directory.ErrNone):
		return nil, errNoDirectory
	case err != nil:
		return nil, web.ErrIncomplete
	case o.Doubted:
		return nil, &web.Failure{Status: http.StatusConflict, Text: "No mailbox was removed, as the sync may be wrong: " + o.Error + `. If it is right, repeat it with "force".`}
	case o.Error != "":
		return nil, &web.Failure{Status: http.StatusServiceUnavailable, Text: "The directory cannot be read, and nothing was changed: " + o.Error + "."}
	default:
		return stateOfDirectory(o), nil
	}
}

package console

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"sluice/tracking"
)

var errIncomplete = &failure{
	Status: http.StatusServiceUnavailable,
	Text:   "What people have changed cannot be read at present, as no store answers. Try again in a minute.",
}

// checkComplete returns errIncomplete for a page that shows people's changes, if they may be
// missing. It would show empty lists and the file's settings, as if nobody had changed anything.
func (c *Console) checkComplete(e *endpoint) error {
	shows := e.method == http.MethodGet && (strings.HasSuffix(e.path, "/{owner}") || e.path == "/changes") ||
		strings.HasPrefix(e.path, tenantsPath) || strings.HasPrefix(e.path, "/domains") || e.path == checklistPath || e.path == protectionPath
	if shows && c.site.Incomplete() {
		return errIncomplete
	}
	return nil
}

// findRecent returns the outcome of a message that a pod remembers. If there is none, the error
// says whether that is certain.
func (c *Console) findRecent(ctx context.Context, id string) (*tracking.Outcome, error) {
	o, pods := c.recent.FindRecent(ctx, id)
	switch {
	case o != nil:
		return o, nil
	case slices.ContainsFunc(pods, func(p tracking.Pod) bool { return !p.OK }):
		return nil, errNotNow
	}
	return nil, errForgotten
}

// errNotNow is for strangers, who know nothing of pods and stores.
var errNotNow = &failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now. Try again in a minute."}

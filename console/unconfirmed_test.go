package console

import (
	"context"
	"errors"
	"strings"
	"testing"

	"sluice/console/backend"
)

// An unreachableSite has no mail server that answers.
type unreachableSite struct{ backend.Site }

func (unreachableSite) Takes(context.Context, string, bool) (bool, error) {
	return false, errors.New("route school: 451 4.4.1")
}

func TestSignInWithoutServerIsLogged(t *testing.T) {
	w := newWorld(t)
	w.setSite(unreachableSite{w.Site})
	w.stranger().press("/login", "address", ann)
	w.Close() // waits for the link
	if got := w.log.String(); w.sent[ann] != "" || !strings.Contains(got, "no sign-in link") || !strings.Contains(got, "451 4.4.1") || strings.Contains(got, "ann@") {
		t.Error(got)
	}
}

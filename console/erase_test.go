package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"sluice/console/internal/heldmail"
)

func TestErasureTakesATurn(t *testing.T) {
	w := newWorld(t)
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	erase := func() int {
		r, out := httptest.NewRequestWithContext(impatient, "DELETE", "/api/v1/vault/ann@school.test", nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer r00t")
		w.ServeHTTP(out, r)
		return out.Code
	}
	for range heldmail.MaxErasures {
		w.held.Erasures <- struct{}{}
	}
	if code := erase(); code != http.StatusServiceUnavailable {
		t.Errorf("without a free place: %d", code)
	}
	<-w.held.Erasures
	if code := erase(); code != http.StatusOK || len(w.held.Erasures) != heldmail.MaxErasures-1 {
		t.Errorf("with one: %d, and %d are taken afterwards", code, len(w.held.Erasures))
	}
}

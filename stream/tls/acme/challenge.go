package acme

import (
	"io"
	"net/http"
	"regexp"
	"strings"

	protocol "github.com/mholt/acmez/v3/acme"
)

// challengePath matches a token of at least 128 bits (RFC 8555 section 8.3). The answer repeats it, so it may have
// nothing else.
var challengePath = regexp.MustCompile(`^/\.well-known/acme-challenge/([\w-]{22,128})$`)

// Challenges returns a handler that answers each HTTP challenge for the account. That helps nobody who lacks the
// account's key. Other requests are sent to the URL elsewhere, or get 404 if that is empty.
func (s *Settings) Challenges(elsewhere string) http.Handler {
	thumbprint, _ := (&protocol.Account{PrivateKey: deriveAccountKey(s.Keys[0])}).Thumbprint() // it knows P-256
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		switch found := challengePath.FindStringSubmatch(r.URL.Path); {
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			http.NotFound(w, r)
		case found != nil:
			w.Header().Set("Content-Type", "text/plain")
			_, _ = io.WriteString(w, found[1]+"."+thumbprint)
		case elsewhere == "", strings.HasPrefix(r.URL.Path, "/.well-known/acme-challenge/"):
			http.NotFound(w, r)
		default:
			http.Redirect(w, r, elsewhere+"/", http.StatusFound)
		}
	})
}

package setup

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"sluice/internal/manual"
)

// port80Authenticator matches certbot's ways to answer a challenge at port 80. standalone listens only while it renews,
// so the port looks free.
var port80Authenticator = regexp.MustCompile(`(?m)^\s*authenticator\s*=\s*["']?(standalone|webroot|nginx|apache)["']?\s*(#.*)?$`)

// findPort80Renewals returns the names of the certificates that certbot renews at port 80.
func findPort80Renewals(h *Host) (names []string) {
	folder := h.path("/etc/letsencrypt/renewal")
	entries, _ := os.ReadDir(folder) // without certbot there are none
	for _, e := range entries {
		if name, is := strings.CutSuffix(e.Name(), ".conf"); is && isPlain(name) {
			if text, _ := os.ReadFile(filepath.Join(folder, e.Name())); port80Authenticator.Match(text) {
				names = append(names, name)
			}
		}
	}
	return names
}

// checkCertbot keeps port 80 for certbot. Else the certificates of IMAP and submission would expire weeks later.
func (p *Plan) checkCertbot() {
	names := findPort80Renewals(p.host)
	if len(names) == 0 || p.answers.TLSCert != "" || p.isWritten {
		return
	}
	remedy := "Let certbot's hook copy its certificate (" + manual.Folder + "/certificates.md#from-certbot), and name the copy with --acme=no --tls-cert FILE --tls-key FILE."
	if p.answers.ACME == yes {
		p.failf("certbot renews %s at port 80, which --acme=yes would take for good. %s", strings.Join(names, ", "), remedy)
	} else {
		p.notef("certbot has a certificate for %s, which Sluice could use in place of a self-signed one. %s", strings.Join(names, ", "), remedy)
	}
}

package upstream

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
)

// Untrusted ends the reply to outgoing mail that waits for such a certificate. The status finds that mail by it.
const Untrusted = "server's certificate is not trusted"

// AddRoot is the remedy if a public CA has issued the certificate. A root that the server sends proves nothing.
const AddRoot = "get that root from the CA itself, add it to this system's roots, and restart Sluice " +
	"(docs/certificates.md#trust-another-root)"

// IsFromPublicCA reports whether a certificate names a policy of the CA/Browser Forum, as those of public CAs must.
func IsFromPublicCA(c *x509.Certificate) bool {
	return slices.ContainsFunc(c.Policies, func(p x509.OID) bool { return strings.HasPrefix(p.String(), "2.23.140.1.") })
}

// DescribeRootRemedy returns what to do about the chain that a server has sent, if a public CA has issued it.
func DescribeRootRemedy(chain []*x509.Certificate) string {
	return fmt.Sprintf("let the server send its whole chain (fullchain.pem). If it does, the root %.100q is missing here: %s",
		chain[len(chain)-1].Issuer.CommonName, AddRoot)
}

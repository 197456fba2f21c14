package upstream

import (
	"net"
	"strings"
)

// A Provider runs mail servers for its customers. Microsoft 365 and Google Workspace both know a gateway only by its
// IP address, which their customer has to enter there.
type Provider int

const (
	NoProvider Provider = iota
	Microsoft
	Google
)

// providerDomains have only their provider's own hosts below them. Those of rented machines, such as azure.com, are not here.
var providerDomains = map[string]Provider{
	"outlook.com": Microsoft, "office365.com": Microsoft,
	"microsoft":    Microsoft,                                   // mx.microsoft and usgovcloud-mx.microsoft
	"office365.us": Microsoft, "protection.apps.mil": Microsoft, // for the US government
	"outlook.cn": Microsoft, "outlook.de": Microsoft,
	"google.com": Google, "googlemail.com": Google, "gmail.com": Google, "smtp.goog": Google,
}

// FindProvider returns the provider of a server, from the name in its address or in its certificate. A name may have a port.
func FindProvider(names ...string) Provider {
	for _, name := range names {
		if host, _, err := net.SplitHostPort(name); err == nil {
			name = host
		}
		for name = strings.ToLower(strings.TrimSuffix(name, ".")); name != ""; {
			_, name, _ = strings.Cut(name, ".")
			if provider := providerDomains[name]; provider != NoProvider {
				return provider
			}
		}
	}
	return NoProvider
}

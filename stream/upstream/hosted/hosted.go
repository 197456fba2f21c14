// Package hosted recognises the mail servers of Microsoft 365 and Google Workspace by their names. Both know a
// gateway only by its IP address, which their customer has to enter there.
package hosted

import (
	"net"
	"strings"
)

// A Provider runs mail servers for its customers.
type Provider int

const (
	None Provider = iota
	Microsoft
	Google
)

// domains have only their provider's own hosts below them. Those of rented machines, such as azure.com, are not here.
var domains = map[string]Provider{
	"outlook.com": Microsoft, "office365.com": Microsoft,
	"microsoft":    Microsoft,                                   // mx.microsoft and usgovcloud-mx.microsoft
	"office365.us": Microsoft, "protection.apps.mil": Microsoft, // for the US government
	"outlook.cn": Microsoft, "outlook.de": Microsoft,
	"google.com": Google, "googlemail.com": Google, "gmail.com": Google, "smtp.goog": Google,
}

// Find returns the provider of a server, from the name in its address or in its certificate. A name may have a port.
func Find(names ...string) Provider {
	for _, name := range names {
		if host, _, err := net.SplitHostPort(name); err == nil {
			name = host
		}
		for name = strings.ToLower(strings.TrimSuffix(name, ".")); name != ""; {
			_, name, _ = strings.Cut(name, ".")
			if provider := domains[name]; provider != None {
				return provider
			}
		}
	}
	return None
}

package assemble

import (
	"cmp"
	"net"
	"net/netip"
	"strings"

	"sluice/mail/dnsname"
)

// ConsoleURL returns the URL for people, or "" if the console is not served.
func (c *Loaded) ConsoleURL() string {
	if c.Console.URL != "" {
		return strings.TrimSuffix(string(c.Console.URL), "/")
	}
	host, port, err := net.SplitHostPort(string(cmp.Or(c.Console.Address, c.Admin.Address)))
	if err != nil {
		return ""
	}
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
		host = "localhost"
	}
	scheme := "http"
	if c.Console.TLS.Cert != "" || c.Console.TLS.ACME {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(host, port)
}

// refusalURL returns the page that explains refusals: the operator's, else the console's, else "".
func (c *Loaded) refusalURL() string {
	if c.RefusalURL == "" && c.Console.URL != "" {
		return c.ConsoleURL() + "/e/"
	}
	return string(c.RefusalURL)
}

// ConsoleSender returns the From address of Sluice's own mail. It has A-labels, which every server takes.
func (c *Loaded) ConsoleSender() string {
	return withALabels(cmp.Or(c.Console.Sender, "filter@"+string(c.Hostname)))
}

func withALabels(address string) string {
	at := strings.LastIndexByte(address, '@') + 1
	return address[:at] + dnsname.Fold(address[at:])
}

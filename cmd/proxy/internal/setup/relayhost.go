package setup

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"sluice/internal/ui/manual"
	"sluice/internal/ui/shell"
)

const (
	// firstConnections is the setting for how many connections Postfix opens to its smart host at first. With the usual 5,
	// five slow domains hold up all mail.
	firstConnections = "smtp_initial_destination_concurrency"
	// moreWithRelayhost is our value for it. The way back can tell it from an administrator's own 20.
	moreWithRelayhost = "${relayhost?{20}:{5}}"
)

func (p *Plan) relayhost() string { return "[127.0.0.1]" + strings.TrimPrefix(p.relay, "127.0.0.1") }

// findRelayObstacle returns the setting because of which the Postfix behind Sluice cannot simply send through it, or "".
func (p *Plan) findRelayObstacle() string {
	s := p.postfix.settings
	switch {
	case s["relayhost"] == p.relayhost():
		return ""
	case s["relayhost"] != "":
		return "relayhost"
	case slices.Contains([]string{"dane-only", "fingerprint", "verify", "secure"}, s["smtp_tls_security_level"]):
		return "smtp_tls_security_level" // it would not accept the certificate for 127.0.0.1
	case s["relay_domains"] != "" && !strings.Contains(strings.TrimSuffix(s["relay_transport"], ":"), ":"):
		return "relay_domains" // without a next hop, their mail would go to Sluice and back
	case len(p.listSourceAddresses()) > 0 && len(slices.DeleteFunc(slices.Clone(p.host.Addresses), netip.Addr.Is6)) > 1:
		return "source address" // Sluice may send from another one, which SPF does not name
	}
	return ""
}

// listSourceAddresses returns the addresses besides 127.0.0.1 from which Postfix may connect to Sluice.
func (p *Plan) listSourceAddresses() (all []netip.Addr) {
	if !p.isBehind {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(p.postfix.settings)) {
		if address, err := netip.ParseAddr(p.postfix.settings[name]); err == nil && path.Base(name) == "smtp_bind_address" {
			all = appendNew(all, address)
		}
	}
	// Postfix also binds to its only interface, which may be given by a name.
	if !slices.Contains([]string{"", "all", "loopback-only"}, p.postfix.settings["inet_interfaces"]) {
		all = appendNew(all, p.host.Addresses...)
	}
	return slices.DeleteFunc(all, func(a netip.Addr) bool { return !a.Is4() || !a.IsGlobalUnicast() })
}

// avoidsIPv6 reports whether this host has IPv6, but the Postfix behind Sluice sends without it. People choose that because
// large providers reject mail from an IPv6 address without PTR and SPF records.
func (p *Plan) avoidsIPv6() bool {
	if !p.isBehind || !slices.ContainsFunc(p.host.Addresses, netip.Addr.Is6) {
		return false
	}
	return cmp.Or(p.postfix.settings["smtp/unix/inet_protocols"], p.postfix.settings["inet_protocols"]) == "ipv4"
}

// formatSending returns the step that has outgoing mail signed.
func (p *Plan) formatSending() string {
	if !p.isBehind {
		return fmt.Sprintf("To have outgoing mail signed, give your server the\n   smart host %s%s, with STARTTLS, the user \"server\"\n   and the password in %s.\n",
			p.hostname, p.relay, relayPassword)
	}
	if setting := p.findRelayObstacle(); setting != "" {
		return "Because of Postfix's " + setting + ", its mail is not signed:\n   see " + manual.Folder + "/install.md#let-postfix-send-through-sluice.\n"
	}
	commands := []string{`[ -n "$(postconf -h relayhost)" ] || postconf -e ` + shell.QuoteWord("relayhost="+p.relayhost())}
	if p.postfix.concurrency == "" {
		commands = append(commands, "postconf -e "+shell.QuoteWord(firstConnections+"="+moreWithRelayhost))
	}
	return "Let Postfix send through Sluice, which signs its mail:\n" + formatCommands(append(commands, "postfix reload")...)
}

package audit

import (
	"encoding/json"
	"net/netip"
	"regexp"
	"strings"

	"sluice/mail/wire"
)

// Privacy says what the lines have of addresses.
type Privacy struct {
	// Level and ClientIP are the settings of these names under privacy.
	Level, ClientIP string
	// AppendAddress is that of the lines about messages, so that both have the same pseudonyms.
	AppendAddress func([]byte, wire.Path) []byte
}

// maxText is how much of a text a line has: 1,024 bytes. A logo or a tenant's rules have much more, and syslog cuts
// lines at 8 KiB.
const maxText = 1024

// clean returns a text as a line may have it.
func (p Privacy) clean(text string) string {
	if p.Level != "full" {
		text = p.hideInJSON(text)
	}
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "") + "…"
	}
	return text
}

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// address also finds one in a pattern, such as ann@school\.test, and one that lacks its domain.
	address = regexp.MustCompile(`(?:"(?:[^"\\]|\\.)*"|[^\s"'<>(),;:\[\]@][^\s"<>(),;:\[\]@]*)@(?:\[[^\]\s]*\]|[\pL\pM\pN._\\-]*)`)
)

// HideAddresses returns a JSON document with a mark in place of each mail address.
func HideAddresses(document []byte) []byte {
	return []byte(Privacy{Level: "none"}.hideInJSON(string(document)))
}

// hideInJSON is hide for a text that may be JSON, whose escapes and quotes are no part of an address.
func (p Privacy) hideInJSON(text string) string {
	if !json.Valid([]byte(text)) {
		return p.hide(text)
	}
	return jsonString.ReplaceAllStringFunc(text, func(quoted string) string {
		var plain string
		if json.Unmarshal([]byte(quoted), &plain) != nil || !strings.Contains(plain, "@") {
			return quoted
		}
		hidden, _ := json.Marshal(p.hide(plain)) // a string always can be
		return string(hidden)
	})
}

// hide replaces each address in a text.
func (p Privacy) hide(text string) string {
	if !strings.Contains(text, "@") {
		return text
	}
	return address.ReplaceAllStringFunc(text, func(found string) string {
		path, err := wire.ParsePath(found)
		if err != nil || p.Level == "none" {
			return wire.AddressMark
		}
		return string(p.AppendAddress(nil, path))
	})
}

// formatPeer returns HOST:PORT, its /24 or /48, or "".
func (p Privacy) formatPeer(text string) string {
	peer, err := netip.ParseAddrPort(text)
	ip := peer.Addr().Unmap().WithZone("")
	switch {
	case err != nil, p.ClientIP == "none":
		return ""
	case p.ClientIP == "full":
		return netip.AddrPortFrom(ip, peer.Port()).String()
	case ip.Is4():
		return netip.PrefixFrom(ip, 24).Masked().String()
	}
	return netip.PrefixFrom(ip, 48).Masked().String()
}

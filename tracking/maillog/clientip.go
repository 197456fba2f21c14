package maillog

import (
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
)

// clientMark stands for the client's IP address in a text from a peer.
const clientMark = "client-ip"

// maskClient replaces the client's IP address in a text from a peer, unless the log may have it whole.
func (p *Privacy) maskClient(text string, client netip.AddrPort) string {
	if p.clientIP == "full" || !client.IsValid() || !strings.ContainsAny(text, "0123456789:") {
		return text
	}
	for _, numbers := range spellIP(client.Addr().Unmap().WithZone("")) {
		for i := 0; i < len(text); i++ {
			if i > 0 && isDigit(text[i-1]) {
				continue
			}
			if rest, ok := cutNumbers(text[i:], numbers); ok {
				text = text[:i] + clientMark + rest
				i += len(clientMark) - 1
			}
		}
	}
	return text
}

// spellIP returns the rows of numbers that stand for an address: as usual, reversed as in the DNS, and as the one
// hexadecimal number that some providers put into host names.
func spellIP(addr netip.Addr) [3][]string {
	whole := hex.EncodeToString(addr.AsSlice())
	usual := strings.FieldsFunc(addr.StringExpanded(), isIPSeparator)
	reversed := slices.Clone(usual)
	if addr.Is6() {
		reversed = strings.Split(whole, "")
	}
	slices.Reverse(reversed)
	return [3][]string{usual, reversed, {whole}}
}

// cutNumbers returns what follows a row of numbers at the start of text. Between separators, leading zeros do not matter,
// and a double separator can stand for numbers that are zero (RFC 4291 section 2.2).
func cutNumbers(text string, numbers []string) (rest string, ok bool) {
	rest, isShort := text, false
	for i, number := range numbers {
		if len(numbers) > 1 {
			rest, number = strings.TrimLeft(rest, "0"), strings.TrimLeft(number, "0")
		}
		if len(rest) < len(number) || !strings.EqualFold(rest[:len(number)], number) {
			return "", false
		}
		switch rest = rest[len(number):]; {
		case i == len(numbers)-1:
		case rest != "" && isIPSeparator(rune(rest[0])):
			rest = rest[1:]
		case number == "":
			isShort = true
		default:
			return "", false
		}
	}
	if row := text[:len(text)-len(rest)]; isShort && !strings.Contains(row, "::") && !strings.Contains(row, "--") {
		return "", false
	}
	return rest, rest == "" || !isDigit(rest[0])
}

func isIPSeparator(r rune) bool { return r == '.' || r == ':' || r == '-' || r == '_' }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

package dnsname

import "strings"

// AnyLabel begins a made-up domain that stands for all domains of a pattern.
const AnyLabel = "any-domain-at-all."

// InPattern returns a domain that matches an entry of a route's or a tenant's domains.
func InPattern(pattern string) string {
	switch {
	case pattern == "*":
		return AnyLabel + "invalid"
	case strings.HasPrefix(pattern, "."):
		return AnyLabel + pattern[1:]
	}
	return pattern
}

package directory

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// Attributes that decide whether an entry may have a role. Only the searches for roles ask for them.
const (
	classAttribute   = "objectClass"
	expiresAttribute = "accountExpires" // Active Directory: units of 100 ns since 1601; 0 is never
	shadowAttribute  = "shadowExpire"   // RFC 2307: days since 1970
	lockAttribute    = "nsAccountLock"  // 389 Directory Server and FreeIPA
)

var accountAttributes = []string{classAttribute, expiresAttribute, shadowAttribute, lockAttribute}

// isPerson reports whether an entry is a person's account. That it has no members does not show it: dynamic
// groups list none. In Active Directory, contacts and computers are of the class person, too. If the server
// does not show the classes, the filter alone decides.
func isPerson(found *ldap.Entry) bool {
	classes := found.GetEqualFoldAttributeValues(classAttribute)
	isOneOf := func(names ...string) bool {
		return slices.ContainsFunc(classes, func(class string) bool { return slices.Contains(names, strings.ToLower(class)) })
	}
	return len(classes) == 0 ||
		isOneOf("person", "organizationalperson", "inetorgperson", "user", "account", "posixaccount") && !isOneOf("contact", "computer")
}

// hasEnded reports whether an account has expired or is locked.
func hasEnded(found *ldap.Entry, now time.Time) bool {
	const (
		unitsInSecond = 10_000_000
		from1601      = 11_644_473_600 // seconds until 1970
		secondsInDay  = 24 * 60 * 60
	)
	units := parseNumber(found.GetEqualFoldAttributeValue(expiresAttribute))
	days := parseNumber(found.GetEqualFoldAttributeValue(shadowAttribute))
	return units > 0 && units/unitsInSecond-from1601 <= now.Unix() || days > 0 && days <= now.Unix()/secondsInDay ||
		strings.EqualFold(found.GetEqualFoldAttributeValue(lockAttribute), "true")
}

// parseNumber returns the value of an attribute that is an integer, or 0.
func parseNumber(value string) int64 {
	n, _ := strconv.ParseInt(value, 10, 64)
	return n
}

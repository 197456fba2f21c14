package ruleset

import "regexp"

var ruleKey = regexp.MustCompile(`^rules\.([a-z0-9._-]+)\.(score|action)$`)

// ParseRuleKey splits the name of a key that sets one part of one rule, such as "rules.pdf.script.score". Unlike the key
// "rules", it leaves all else that its level says about rules in force.
func ParseRuleKey(name string) (rule, part string, ok bool) {
	if m := ruleKey.FindStringSubmatch(name); m != nil {
		return m[1], m[2], true
	}
	return "", "", false
}

// AreEveryday reports whether keys can be set without provision.route, and for everybody: a site without tenants has
// no other level for all.
func AreEveryday(keys ...string) bool {
	for _, name := range keys {
		if name != FileTypesKey && name != "greylist" && !ruleKey.MatchString(name) {
			return false
		}
	}
	return true
}

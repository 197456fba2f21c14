package settings

import "cmp"

// summaryKind, with the value "yes", sends a tenant's admins the weekly summary. Package backend exports the name.
const summaryKind = "summary"

func checkSummary(_, name, value string) (string, string, error) {
	return "", value, cmp.Or(checkNoName(name), checkYes(value))
}

package settings

import (
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// outageKind has the address that is told when a tenant's servers are down, or " " for none in place of the file's.
// Package backend exports the name.
const outageKind = "outage_address"

func checkOutageAddress(owner, name, value string) (_, address string, err error) {
	if owner == policy.Everybody {
		return "", "", invalid("owner", "only a tenant can have this, as operators are told anyway")
	}
	if value != "" && value != " " {
		if value, err = mailaddr.Normal(value); err != nil {
			return "", "", invalid("value", err.Error())
		}
	}
	return "", value, checkNoName(name)
}

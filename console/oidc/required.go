package oidc

// A Required says who must sign in at the issuer. "" is Nobody.
type Required string

const (
	Nobody    Required = "nobody"
	Staff     Required = "staff"     // a link by mail gives a user's rights only
	Everybody Required = "everybody" // no link is sent
)

// CoversStaff reports whether roles need the issuer. A word of a later version does.
func (r Required) CoversStaff() bool { return r != "" && r != Nobody }

// CoversUsers reports whether a person's own mailbox needs the issuer.
func (r Required) CoversUsers() bool { return r == Everybody }

// Required returns who must sign in at a tenant's issuer. all may be nil.
func (all *Issuers) Required(tenant string) Required {
	s, _ := all.Source(tenant)
	return s.Required
}

// FindLockOut returns the tenant whose setting leaves an operator no way in but a link from the host. home is the
// tenant of his mailbox: its issuer gives no operator's rights, and the top level's does not sign him in.
func FindLockOut(home string, required func(tenant string) Required) (tenant string, found bool) {
	switch {
	case home == "":
		return "", false
	case required("").CoversStaff():
		return "", true
	}
	return home, required(home).CoversUsers()
}

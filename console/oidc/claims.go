package oidc

import "strings"

// An Account is what an issuer says about a person.
type Account struct {
	Address string // as the issuer writes it; it may be no address at all
	// Domain is that of the account's organisation, if the issuer serves many. The caller must check it.
	Domain string
}

// claims are those of an ID token or of UserInfo.
type claims map[string]any

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

// doubtsEmail reports whether email_verified is there and is not true.
// QUIRK: Entra sends none, and Cognito sends a string.
func (c claims) doubtsEmail() bool {
	v := c["email_verified"]
	return v != nil && v != true && !strings.EqualFold(c.text("email_verified"), "true")
}

// accountOf returns the Account of an ID token. from has the address: the token again, or UserInfo.
func (s Source) accountOf(token, from claims) (Account, error) {
	a := Account{Address: from.text(s.claim())}
	switch {
	case a.Address == "":
		return Account{}, refuse(Unverified, "neither the ID token nor UserInfo has the claim %q as a text", s.claim())
	case token.doubtsEmail() || from.doubtsEmail():
		return Account{}, refuse(Unverified, "email_verified is not true")
	case s.isGoogle():
		// A personal account can have a company's address, and keeps it after its owner has left.
		a.Domain = token.text("hd")
		if a.Domain == "" {
			return Account{}, refuse(Unverified, "the account is not one of Google Workspace (no hd)")
		}
	case s.isEntra():
		// A guest's address is set by his own organisation.
		if home, here := token.text("idp"), token.text("tid"); home != "" && (here == "" || !strings.Contains(home, "/"+here)) {
			return Account{}, refuse(Unverified, "the account is a guest of the directory (idp)")
		}
	}
	return a, nil
}

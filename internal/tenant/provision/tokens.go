package provision

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/settings"
)

// A Token is an entry of a tenant's tokens.
type Token struct {
	Name string `json:"name"`
	Role string `json:"role"` // helpdesk or admin; "": as it is, or helpdesk
	// Token is only in requests. Without it the token stays, or one is made if there is none or Renew is set.
	Token string `json:"token,omitempty"`
	Renew bool   `json:"renew,omitempty"`
	// MadeBy has made or chosen the secret. Versions up to 0.8.0 did not note that, so their tokens have ChangedBy, who
	// may only have changed the role. Both are ignored in requests.
	MadeBy    string `json:"made_by,omitempty"`
	ChangedBy string `json:"changed_by,omitempty"`
}

type savedToken struct {
	Version int      `json:"version"`
	Role    string   `json:"role"`
	Terms   []string `json:"terms"` // one: see termOf
	MadeBy  string   `json:"made_by,omitempty"`
}

// termOf returns the hash by which a token is saved and found. It has no salt, as it is looked up.
func termOf(token string) string {
	sum := sha256.Sum256([]byte(token))
	return "token " + hex.EncodeToString(sum[:])
}

// Tokens returns a tenant's tokens, without their secrets.
func (s Store) Tokens(tenant string) (all []Token) {
	for _, t := range read[savedToken](s.Book, policy.TenantOwner+tenant, settings.Token) {
		one := Token{Name: t.name, Role: t.value.Role, MadeBy: t.value.MadeBy}
		if one.MadeBy == "" {
			last, _ := s.Book.Get(policy.TenantOwner+tenant, settings.Token, t.name)
			one.ChangedBy = last.Who
		}
		all = append(all, one)
	}
	return all
}

// FindToken returns the entry with a secret. If two pods have given it to two tenants at once, it is nobody's.
func (s Store) FindToken(token string) (tenant string, t Token, ok bool) {
	term, n := termOf(token), 0
	for _, owner := range slices.Collect(s.Book.Find(term)) {
		for _, one := range read[savedToken](s.Book, owner, settings.Token) {
			if slices.Contains(one.value.Terms, term) {
				tenant, t, n = strings.TrimPrefix(owner, policy.TenantOwner), Token{Name: one.name, Role: one.value.Role}, n+1
			}
		}
	}
	return tenant, t, n == 1
}

// SetTokens replaces the tenant's tokens by a list in JSON.
func (p *Plan) SetTokens(text []byte) error {
	all, err := readList[Token]("tokens", `{"name": "portal", "role": "admin"}`, text)
	if err != nil {
		return err
	}
	return setList(p, "tokens", settings.Token, all, func(t Token) string { return t.Name }, p.setToken)
}

// SetToken adds or changes one token.
func (p *Plan) SetToken(t Token) error {
	if err := p.checkRoom("tokens", settings.Token, t.Name); err != nil {
		return err
	}
	return p.setToken("tokens", t)
}

func (p *Plan) setToken(field string, t Token) error {
	if err := checkName(field+".name", t.Name); err != nil {
		return err
	}
	value, exists := parse[savedToken](p.before(settings.Token, t.Name))
	value.Version, value.Role = version, cmp.Or(t.Role, value.Role, "helpdesk")
	if value.Role != "helpdesk" && value.Role != "admin" {
		return wrong(field+".role", "want helpdesk or admin; only the configuration file has tokens of operators")
	}
	before := value.Terms
	switch {
	case t.Token != "":
		if err := checkSecret(field+".token", t.Token); err != nil {
			return err
		}
		value.Terms = []string{termOf(t.Token)}
		tenant, other, taken := p.FindToken(t.Token)
		planned := slices.ContainsFunc(p.Changes, func(c settings.Change) bool { return strings.Contains(c.Value, value.Terms[0]) })
		if taken && (tenant != p.tenant() || other.Name != t.Name) || planned || p.File.HasToken(t.Token) {
			return wrong(field+".token", "this token is in use; leave it out to have one made")
		}
	case !exists || t.Renew:
		value.Terms = []string{termOf(makeSecret(&p.Made.Tokens, t.Name))}
	}
	if !slices.Equal(value.Terms, before) {
		value.MadeBy = p.Who
	}
	p.add(p.Owner, settings.Token, t.Name, value)
	return nil
}

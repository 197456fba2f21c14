package settings

import (
	"encoding/json"
	"strings"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/console/oidc"
	"sluice/policy"
	"sluice/tracking"
)

// addIssuer adds oidc to a tenant's settings. Only operators see it, and nobody its secret.
func (c *Pages) addIssuer(page *SettingsPage, p *web.Person) {
	tenant, is := strings.CutPrefix(page.Owner, policy.TenantOwner)
	if !is || !p.All || c.backend.Issuers() == nil {
		return
	}
	show := func(s oidc.Source) json.RawMessage {
		s.ClientSecret = ""
		return json.RawMessage(s.Text())
	}
	if s, ok := c.backend.Issuers().File()[tenant]; ok {
		page.File.OIDC = show(s)
	}
	if s, ok := c.backend.Issuers().Source(tenant); ok {
		page.Now.OIDC = show(s)
		if c.backend.Issuers().Saved(tenant) != "" {
			page.Set.OIDC = page.Now.OIDC
		}
	}
}

// changeOIDC returns the changes that set a tenant's issuer. The saved secret stays if none is given, but is
// never sent to another issuer or for another client.
func (c *Pages) changeOIDC(owner string, raw json.RawMessage) ([]settings.Change, error) {
	refuse := func(e oidc.SettingError) error {
		return web.BadInput(strings.TrimSuffix("oidc."+e.Key, "."), tracking.Sentence(e.Problem))
	}
	if c.backend.Issuers() == nil {
		return nil, web.BadInput("oidc", noSetting)
	}
	s, wrong := oidc.Parse(string(raw))
	if wrong != nil {
		return nil, refuse(*wrong)
	}
	old, _ := oidc.Parse(c.backend.Issuers().Saved(strings.TrimPrefix(owner, policy.TenantOwner)))
	if s.ClientSecret == "" && s.Issuer == old.Issuer && s.ClientID == old.ClientID {
		s.ClientSecret = old.ClientSecret
	}
	var err error
	if s.CA, err = convertCA("oidc.ca", s.CA); err != nil {
		return nil, err
	}
	if wrong := s.Check(); len(wrong) > 0 {
		return nil, refuse(wrong[0])
	}
	return settings.OIDCChanges(owner, s.Stored()), c.checkLockOut(strings.TrimPrefix(owner, policy.TenantOwner), s.Required)
}

// checkLockOut refuses a value of oidc.required for a tenant, if an operator could then not sign in.
func (c *Pages) checkLockOut(tenant string, value oidc.Required) error {
	required := func(name string) oidc.Required {
		if name == tenant {
			return value
		}
		return oidc.Nobody
	}
	for _, operator := range c.setup.Operators() {
		home, _ := c.setup.TenantOf(c.setup.RecordOwner(operator))
		if _, found := oidc.FindLockOut(home, required); found {
			return web.Conflict("oidc.required", "This would lock out the operator "+operator+", whose mailbox is in the tenant "+home+
				". That tenant’s identity provider gives no operator’s rights. Name the operator by an address outside of all tenants.")
		}
	}
	return nil
}

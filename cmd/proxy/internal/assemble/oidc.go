package assemble

import (
	"cmp"
	"fmt"

	"sluice/config"
	"sluice/internal/parse/textfile"
	"sluice/internal/tenant/oidc"
)

// checkIssuers checks the settings oidc, and sets l.Issuers.
func (l *Loaded) checkIssuers() {
	l.Issuers = map[string]oidc.Source{}
	l.addIssuer("", &l.OIDC, "oidc")
	for i := range l.Tenants {
		l.addIssuer(l.Tenants[i].Name, &l.Tenants[i].OIDC, fmt.Sprintf("tenants[%d].oidc", i))
	}
}

func (l *Loaded) addIssuer(tenant string, c *config.OIDC, path string) {
	if !l.HasOIDC(path) {
		return
	}
	s := oidc.Source{Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: string(c.ClientSecret), Claim: c.Claim}
	if c.CA != "" {
		if pem, err := textfile.Read(c.CA, textfile.MaxKey); err != nil {
			l.Errorf(path+".ca", "%v", err)
		} else {
			s.CA = cmp.Or(string(pem), "\n") // an empty file must not mean the system's
		}
	}
	for _, wrong := range s.Check() {
		l.Errorf(path+"."+wrong.Key, "%q: %s", wrong.Key, wrong.Problem)
	}
	if l.Console.URL == "" && len(l.Issuers) == 0 {
		l.Warnf(path, "set console.url: the issuer sends people back to it")
	}
	l.Issuers[tenant] = s
}

package assemble

import (
	"cmp"
	"fmt"

	"sluice/config"
	"sluice/internal/parse/pemfile"
	"sluice/internal/tenant/directory"
	"sluice/internal/tenant/mailboxes"
)

// Directories has what the configuration file says about lists of mailboxes, by tenant.
type Directories struct {
	Listed  map[string]bool   // "recipients: listed"
	Sources map[string]string // directory.Source.Text
}

// checkDirectories checks the settings recipients and ldap, and sets l.Directories.
func (l *Loaded) checkDirectories() {
	l.Directories = Directories{map[string]bool{}, map[string]string{}}
	l.addDirectory("", &l.Directory, "ldap")
	for i := range l.Tenants {
		l.addDirectory(l.Tenants[i].Name, &l.Tenants[i].Directory, fmt.Sprintf("tenants[%d].ldap", i))
	}
}

func (l *Loaded) addDirectory(tenant string, d *config.Directory, path string) {
	if d.Recipients == mailboxes.Listed {
		l.Directories.Listed[tenant] = true
	}
	if !l.HasLDAP(path) {
		return
	}
	c := &d.LDAP
	s := directory.Source{
		URL: c.URL, Bind: c.Bind, Password: string(c.Password), Base: c.Base,
		Filter: c.Filter, Admins: c.Admins, Helpdesk: c.Helpdesk, Addresses: c.Addresses, Every: config.FormatDuration(c.Every),
	}
	if c.CA != "" {
		pem, err := pemfile.ReadExact(c.CA)
		if err != nil {
			l.Errorf(path+".ca", "%v", err)
		} else {
			s.CA = cmp.Or(string(pem), "\n") // an empty file must not mean the system's
		}
	}
	for _, wrong := range s.Check() {
		l.Errorf(path+"."+wrong.Key, "%q: %s", wrong.Key, wrong.Problem)
	}
	l.Directories.Sources[tenant] = s.Text()
}

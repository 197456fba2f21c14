package assemble

import (
	"cmp"
	"fmt"

	"sluice/config"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/mailboxes"
	"sluice/internal/pemfile"
	"sluice/policy"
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
	l.checkGroupFilters(l.Settings.Groups, "")
	for i := range l.Tenants {
		if len(l.Tenants[i].Groups) > 0 && l.Policy != nil {
			l.checkGroupFilters(l.Settings.Tenants[i].Groups, fmt.Sprintf("tenants[%d].", i))
		}
		l.addDirectory(l.Tenants[i].Name, &l.Tenants[i].Directory, fmt.Sprintf("tenants[%d].ldap", i))
	}
}

// checkGroupFilters checks the key ldap of the groups of a tenant, whose path ends with a dot, or of the top level.
func (l *Loaded) checkGroupFilters(groups []policy.Group, path string) {
	for i, g := range groups {
		at := fmt.Sprintf("%sgroups[%d].ldap", path, i)
		switch err := (directory.GroupFilter{Filter: g.LDAP}).Check(); {
		case g.LDAP == "":
		case err != nil:
			l.Errorf(at, `"ldap": %v`, err)
		case !l.HasLDAP(path + "ldap"):
			l.Errorf(at, `"ldap" of a group needs a directory: set ldap.url and ldap.base beside "groups"`)
		}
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

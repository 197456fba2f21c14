package config

import (
	"sluice/internal/textfile"
	"sluice/policy"
)

// A groupSection has the members and the settings of a group.
type groupSection struct {
	Name    string   `key:"name" needs:"yes" doc:"Of a-z, 0-9, _ and -. The console and the API call the group group:TENANT/NAME."`
	Members []string `key:"members" file:"lines" doc:"Mailboxes of the tenant; file:PATH for a file with one on each line. A mailbox is in the first group that has it."`
	LDAP    string   `key:"ldap" doc:"Filter for further members. It needs the tenant's ldap."`
	Level
}

// withGroups returns the level of a tenant, or the top level, with its groups.
func (l *File) withGroups(level policy.Level, groups []groupSection, path string, lists *listReader) policy.Level {
	for i := range groups {
		g, at := &groups[i], itemPath(join(path, "groups"), i)
		out := policy.Group{Name: g.Name, LDAP: g.LDAP, Level: l.level(&g.Level, at, lists)}
		l.ReadEntries(func(text string) error {
			text = textfile.Clean(text)
			_, err := policy.ParseMailbox(text)
			if err == nil {
				out.Members = append(out.Members, text)
			}
			return err
		}, g.Members, at+".members")
		level.Groups = append(level.Groups, out)
	}
	return level
}

// checkMembers warns of members whose domain gets no mail. It needs the policy.
func (l *File) checkMembers(groups []policy.Group, path string) {
	for i := range groups {
		at := itemPath(join(path, "groups"), i) + ".members"
		for _, text := range groups[i].Members {
			m, _ := policy.ParseMailbox(text) // withGroups has checked it
			if _, isAlias := l.Policy.Alias(m); !isAlias && l.Policy.Route(m.Domain) == nil {
				l.checkDomain(at, m.Domain)
			}
		}
	}
}

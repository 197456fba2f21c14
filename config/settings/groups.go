package settings

import (
	"encoding/json"
	"slices"
	"strings"

	lists "sluice/config/tenant/mailboxes"
	"sluice/policy"
)

// As an owner, a group has the type of a domain, with fewer kinds. See policy.GroupCanHave.

// groupsPrefix sets a tenant's groups apart from its domains in a belowIndex.
const groupsPrefix = "groups "

// tenantIfGroup returns the tenant of a group, with which it changes hands, and other owners as they are.
func tenantIfGroup(owner string) string {
	if tenant, _, is := policy.ParseGroupOwner(owner); is {
		return policy.TenantOwner + tenant
	}
	return owner
}

// groupNumbers are like entryNumbers, for the group of an entry. It has a record of its own so that pods
// which know no groups read the entry as before.
var groupNumbers = [...]byte{lists.Hand: 51, lists.Directory: 52}

// groupChanges returns the changes of the groups of a plan's entries.
func (b *Book) groupChanges(plan *lists.Plan) (all []checked) {
	var groupKinds [len(groupNumbers)]kind
	for _, c := range plan.Changes {
		k := &groupKinds[c.Source]
		k.number = groupNumbers[c.Source]
		if value := c.Entry.GroupValue(); value != "" || recordsOf(&b.memory, c.Address).joined(k.number, b.now().UnixMicro()) != "" {
			all = append(all, checked{Change: Change{Owner: c.Address, Value: value}, kind: k})
		}
	}
	return all
}

// GroupsOf lets policy ask the lists of mailboxes.
func (p People) GroupsOf(tenant string, m policy.Mailbox) (byHand, byDirectory string) {
	return p.lists.GroupsOf(tenant, m)
}

// groupsKey is the name of the record of the kind Key that has a tenant's groups.
const groupsKey = "groups"

// readGroups returns the groups in a record of the kind Key, or nil if it is another key.
func readGroups(name, value string) (all []map[string]any) {
	if name == groupsKey {
		d := json.NewDecoder(strings.NewReader(value))
		d.UseNumber()
		_ = d.Decode(&all) // it was checked when it was saved
	}
	return all
}

// groupMembers and groupsWithoutMembers are the reference for the kind Key.
func groupMembers(name, value string) (all []string) {
	for _, g := range readGroups(name, value) {
		members, _ := g["members"].([]any)
		for _, m := range members {
			text, _ := m.(string)
			all = append(all, normalMailbox(text))
		}
	}
	return all
}

func groupsWithoutMembers(value string, goes func(address string) bool) string {
	all := readGroups(groupsKey, value)
	for _, g := range all {
		if members, has := g["members"].([]any); has {
			g["members"] = slices.DeleteFunc(members, func(m any) bool {
				text, _ := m.(string)
				return goes(normalMailbox(text))
			})
		}
	}
	rest, _ := json.Marshal(all) // it was JSON
	return string(rest)
}

package assemble

import (
	"fmt"
	"os"

	"sluice/config"
	"sluice/daemon/unixuser"
)

// keysGroup is the entry of admin.users for the accounts that can read the secrets anyway.
const keysGroup = "@sluice-keys"

// AdminUsers returns the accounts that may run commands, or nil if all may. Without admin.users, all may only where
// no stranger has an account: in a pod, and in the image, which lacks /etc/passwd.
func (l *Loaded) AdminUsers() *[]string {
	if l.Admin.Users == nil && os.Getenv("KUBERNETES_SERVICE_HOST") == "" && unixuser.IsKnown("root") {
		return &[]string{"root", keysGroup}
	}
	return l.Admin.Users
}

// listAdminNotes returns the notes about admin.users.
func (l *Loaded) listAdminNotes() (notes config.Problems) {
	if l.Admin.Users == nil {
		return notes
	}
	for i, entry := range *l.Admin.Users {
		// A file may name the group before setup has made it.
		if entry != keysGroup && !unixuser.IsKnown(entry) {
			text := fmt.Sprintf(`%q admits nobody on this host; write a name from /etc/passwd, "@" and a name from /etc/group, or an account's number`, entry)
			notes = append(notes, l.ProblemAt(fmt.Sprintf("admin.users[%d]", i), text, true))
		}
	}
	return notes
}

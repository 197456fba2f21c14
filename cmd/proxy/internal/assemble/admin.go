package assemble

import (
	"fmt"
	"os"

	"sluice/cmd/proxy/internal/account"
	"sluice/config"
)

// keysGroup is the entry of admin.users for the accounts that can read the secrets anyway.
const keysGroup = "@sluice-keys"

// AdminUsersAdvice is what check-config and the status say if LacksAdminUsers.
const AdminUsersAdvice = `Without admin.users, every account of this host can operate Sluice. Write 'users: [root, "` + keysGroup + `"]' under "admin"`

// LacksAdminUsers reports whether the other accounts of a host are operators. A pod has none, and neither has the image,
// which lacks /etc/passwd.
func (l *Loaded) LacksAdminUsers() bool {
	return l.Admin.Address != "" && l.Admin.Users == nil && os.Getenv("KUBERNETES_SERVICE_HOST") == "" && account.IsKnown("root")
}

// listAdminNotes returns the notes about admin.users.
func (l *Loaded) listAdminNotes() (notes config.Problems) {
	if l.LacksAdminUsers() {
		notes = append(notes, l.ProblemAt("admin.users", AdminUsersAdvice, true))
	}
	if l.Admin.Users == nil {
		return notes
	}
	for i, entry := range *l.Admin.Users {
		// The packaged file names the group before setup has made it.
		if entry != keysGroup && !account.IsKnown(entry) {
			text := fmt.Sprintf(`%q admits nobody on this host; write a name from /etc/passwd, "@" and a name from /etc/group, or an account's number`, entry)
			notes = append(notes, l.ProblemAt(fmt.Sprintf("admin.users[%d]", i), text, true))
		}
	}
	return notes
}

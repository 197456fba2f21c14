package junk

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sluice/cmd/proxy/copies"
	"sluice/internal/textfile"
)

// maxLoginsFile is the size of the largest file of logins: 64 MiB, some two million of them.
const maxLoginsFile = 64 << 20

// ReadLogins returns the logins in a file that has one in each line.
func ReadLogins(file string) ([]string, error) {
	content, err := textfile.Read(file, maxLoginsFile)
	if err != nil {
		return nil, err
	}
	if err := textfile.CheckEncoding(content); err != nil {
		return nil, fmt.Errorf("%s is %w", file, err)
	}
	logins := splitLines(textfile.Transcode(content))
	if len(logins) == 0 {
		return nil, fmt.Errorf("%s has no logins", file)
	}
	return logins, nil
}

// findLogins returns the users to search: the job's, or else those that Dovecot lists and the recipients of some mail.
// The error says that others may be missing.
func (j *Job) findLogins(d *doveadm, listMail func() []copies.Message) ([]string, error) {
	if j.Logins != nil {
		return j.Logins, nil
	}
	const remedy = "Give --users FILE, with a login in each line"
	stdout, stderr, err := d.run(d.ctx, "", "doveadm", "user", "*")
	listed, faults := splitLines(stdout), listFaults(stderr, err)
	others := d.findRecipients(listMail(), listed)
	if len(listed) == 0 || len(faults) > 0 {
		return append(listed, others...), fmt.Errorf("doveadm cannot list the users (%s), so mailboxes behind an alias or a list were not searched. %s",
			cmp.Or(formatNames(faults), "there are none"), remedy)
	}
	if len(others) > 0 { // of several userdbs, Dovecot silently leaves out those that it cannot list
		fmt.Fprintf(j.Out, "Dovecot's list of users lacks %s, so it may also lack people behind an alias or a list. %s.\n", formatNames(others), remedy)
	}
	return append(listed, others...), nil
}

func splitLines(text string) (lines []string) {
	for _, line := range textfile.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// plainAddress matches the addresses that are tried as logins. A sender chooses them, and a userdb may make paths of them.
var plainAddress = regexp.MustCompile(`^(\w[\w.'-]*)(?:\+[^@]*)?(@\w[\w.-]*)$`)

// findRecipients returns the logins of recipients that are not listed: the address, or else its local part.
func (d *doveadm) findRecipients(mail []copies.Message, listed []string) []string {
	known := map[string]bool{}
	for _, login := range listed {
		known[strings.ToLower(login)] = true
	}
	var addresses, names []string
	for _, m := range mail {
		for _, to := range m.To {
			if parts := plainAddress.FindStringSubmatch(strings.ToLower(to.Address)); parts != nil && !known[parts[1]] && !known[parts[1]+parts[2]] {
				known[parts[1]+parts[2]], addresses = true, append(addresses, parts[1]+parts[2])
			}
		}
	}
	found := d.keepExisting(addresses)
	for _, address := range addresses {
		if name, _, _ := strings.Cut(address, "@"); !slices.Contains(found, address) {
			names = append(names, name)
		}
	}
	return append(found, d.keepExisting(names)...)
}

// keepExisting returns those of some guessed logins that have an inbox. Errors about the others are no faults: an alias
// such as root@ can have the name of an account that Dovecot refuses.
func (d *doveadm) keepExisting(logins []string) []string {
	var inboxes []stored
	(&doveadm{ctx: d.ctx, run: d.run}).call(logins, "mailbox status", []string{"guid", inbox}, &inboxes)
	return listLogins(inboxes)
}

// Package junk moves the delivered copies of a message from Dovecot's inboxes to Junk, and back.
//
// It finds them by the id in Sluice's Received field, gives them an IMAP keyword, and moves them, all by doveadm. That
// keyword is the only record, so moving back needs no Sluice. Sieve sees only the moves of IMAP clients, so none of
// these becomes a user's report. Nothing is deleted, and the running proxy does not import this package.
package junk

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"sluice/cmd/proxy/copies"
	"sluice/cmd/proxy/setup"
	"sluice/policy"
)

const inbox = "INBOX"

// A Job is about the copies of one message.
type Job struct {
	ID       string   // as NameJob returns it
	Unticked bool     // also move the copies that Sluice has doubts about
	Except   []string // ids and senders of copies that stay
	Folder   string   // empty: the one that Dovecot's settings have for spam
	Logins   []string // whose mail is searched; nil: everybody's

	// Search asks Sluice for the copies.
	Search func() (*copies.List, error)
	// Confirm asks the operator. Its error ends the job with nothing moved.
	Confirm func(question string) error
	Run     Runner
	Out     io.Writer // for sentences
}

// NameJob returns the ID of the job for a search. A narrowed search has its own, so that an undo takes back no other
// tenant's move. That is a hash, as Dovecot's keywords have at most 50 characters. Mailboxes keep it, so it must not change.
func NameJob(s copies.Search) string {
	if s.Only == nil && s.Tenant == "" {
		return s.ID
	}
	if s.Tenant != "" {
		s.Tenant = policy.TenantOwner + strings.TrimPrefix(s.Tenant, policy.TenantOwner)
	}
	sum := sha256.Sum256([]byte(s.ID + "\n" + strings.Join(s.Only, " ") + "\n" + s.Tenant))
	return fmt.Sprintf("1-%x", sum[:8]) // 1 is the version
}

// keyword marks what this job has moved.
func (j *Job) keyword() string { return "SluiceJunk-" + j.ID }

// findFolders returns the folders for spam. The first is the one to move to. It returns one even with an error.
func (j *Job) findFolders(ctx context.Context) ([]string, error) {
	settings, stderr, err := j.Run(ctx, "", "doveconf", "-N")
	if err != nil {
		err = fmt.Errorf("cannot read Dovecot's settings: %s. For a Dovecot on another host or in a container, --dry-run prints the commands",
			formatNames(listFaults(stderr, err)))
	}
	if j.Folder != "" {
		return []string{j.Folder}, err
	}
	return setup.FindJunkFolders(settings), err
}

// findWave asks for the copies, and prints them by sender.
func (j *Job) findWave() (*copies.List, wave, error) {
	list, err := j.Search()
	if err != nil {
		return nil, wave{}, err
	}
	for _, name := range j.Except { // a typing error would move what was to stay
		if !slices.ContainsFunc(list.Mail, func(m copies.Message) bool { return isNamed(m, name) }) {
			return nil, wave{}, fmt.Errorf("--except: no copy has the id or sender %q", name)
		}
	}
	w := j.sortWave(list)
	list.PrintScope(j.Out)
	if len(list.Silent) > 0 || list.Broken != nil {
		fmt.Fprintln(j.Out, "The search could not finish, so copies may be missing here.")
	}
	w.print(j.Out)
	if len(w.sought) == 0 {
		fmt.Fprintln(j.Out, "Nothing in this list is to be moved.")
	}
	return list, w, nil
}

// Move moves the copies to Junk. If Sluice or Dovecot could not search everywhere, it moves those that were
// found, and returns an error.
func (j *Job) Move(ctx context.Context) error {
	folders, err := j.findFolders(ctx)
	if err != nil {
		return err
	}
	list, w, err := j.findWave()
	if err != nil {
		return err
	}
	if len(w.sought) == 0 {
		return list.Err()
	}
	d := &doveadm{ctx: ctx, run: j.Run}
	logins, unlisted := j.findLogins(d, func() []copies.Message { return w.sought })
	found, missing := d.findCopies(logins, append([]string{inbox}, folders...), w.sought)
	mail := slices.DeleteFunc(slices.Clone(found), func(s stored) bool { return s.Folder != inbox })

	fmt.Fprintln(j.Out)
	d.printSearched(j.Out, logins)
	fmt.Fprintf(j.Out, "  In inboxes: %d\n  In %s already: %d\n", len(mail), folders[0], len(found)-len(mail))
	printRead(j.Out, found)
	printMissing(j.Out, missing)
	err = j.moveToJunk(d, mail, folders[0])
	return errors.Join(err, list.Err(), unlisted, d.err())
}

// findCopies returns the stored copies of some messages, and the ids of delivered ones that are in none of the folders.
// It compares the ids itself: Dovecot would compare each of them with each message.
func (d *doveadm) findCopies(logins, folders []string, mail []copies.Message) (found []stored, missing []string) {
	isSought, isFound := map[string]bool{}, map[string]bool{}
	for _, m := range mail {
		for _, id := range m.ListIDs() {
			isSought[id] = true
		}
	}
	query := append(matchFolders(folders...), matchRecent(mail)...)
	for batch := range slices.Chunk(logins, loginsAtOnce) {
		for _, s := range d.fetch(batch, query) {
			if id := s.readID(); isSought[id] {
				isFound[id], found = true, append(found, s)
			}
		}
	}
	for _, m := range mail {
		if isExpected(m) && !slices.ContainsFunc(m.ListIDs(), func(id string) bool { return isFound[id] }) {
			missing = append(missing, m.ID)
		}
	}
	return dropRepeated(found), missing
}

// loginsAtOnce is the number of users whose recent Received fields are in memory together: 50.
const loginsAtOnce = 50

func (d *doveadm) printSearched(out io.Writer, logins []string) {
	fmt.Fprintf(out, "Searched the mail of %s.", formatCount(len(logins)-len(d.noInbox), "user"))
	if len(d.noInbox) > 0 {
		fmt.Fprintf(out, " Without an inbox: %s.", formatNames(d.noInbox))
	}
	fmt.Fprintln(out)
}

func printRead(out io.Writer, found []stored) {
	read := slices.DeleteFunc(slices.Clone(found), func(s stored) bool { return !s.isRead() })
	fmt.Fprintf(out, "  Had been read: %d", len(read))
	if len(read) > 0 {
		fmt.Fprintf(out, ", by %s", formatNames(listLogins(read)))
	}
	fmt.Fprintln(out)
}

func printMissing(out io.Writer, ids []string) {
	fmt.Fprintf(out, "  Not found: %d", len(ids))
	if len(ids) > 0 {
		fmt.Fprintf(out, ", perhaps deleted, in another folder, or still in the server's queue: %s", formatNames(ids))
	}
	fmt.Fprintln(out)
}

func (j *Job) moveToJunk(d *doveadm, mail []stored, folder string) error {
	if len(mail) == 0 {
		fmt.Fprintln(j.Out, "Nothing was moved.")
		return nil
	}
	logins := listLogins(mail)
	if err := j.Confirm(fmt.Sprintf("Move %s of %s to %s?", formatCount(len(mail), "message"), formatCount(len(logins), "user"), folder)); err != nil {
		return err
	}
	d.call(logins, "mailbox create", []string{"-s", folder}, nil)
	d.mark(mail, j.keyword())
	left := d.move(mail, folder, "keyword", j.keyword()) // without it, a message could not be brought back
	fmt.Fprintf(j.Out, "Moved %s to %s. To bring them back, run the same command with --undo.\n", formatCount(len(mail)-left, "message"), folder)
	return explainLeft(left)
}

func explainLeft(left int) error {
	if left == 0 {
		return nil
	}
	return fmt.Errorf("%s could not be moved", formatCount(left, "message"))
}

// Undo brings back what Move has moved for the same id, if it is still in Junk. Sluice is asked only for
// recipients whom Dovecot does not list, and need not answer.
func (j *Job) Undo(ctx context.Context) error {
	folders, err := j.findFolders(ctx)
	if err != nil {
		return err
	}
	d := &doveadm{ctx: ctx, run: j.Run}
	logins, unlisted := j.findLogins(d, func() []copies.Message {
		list, err := j.Search()
		if err != nil {
			return nil
		}
		return slices.DeleteFunc(list.Mail, func(m copies.Message) bool { return isInNoInbox(list, m) })
	})
	mail := d.fetch(logins, append(matchFolders(folders...), "keyword", j.keyword()))
	d.printSearched(j.Out, logins)
	err = j.moveBack(d, mail, folders[0])
	return errors.Join(err, unlisted, d.err())
}

func (j *Job) moveBack(d *doveadm, mail []stored, folder string) error {
	if len(mail) == 0 {
		fmt.Fprintf(j.Out, "Nothing was moved: no message in %s has the keyword %s. --undo needs the ids, --only and --tenant that the move was given.\n", folder, j.keyword())
		return nil
	}
	logins := listLogins(mail)
	if err := j.Confirm(fmt.Sprintf("Move %s of %s from %s back to the inbox?", formatCount(len(mail), "message"), formatCount(len(logins), "user"), folder)); err != nil {
		return err
	}
	left := d.move(mail, inbox)
	d.call(logins, "flags remove", j.unmarkInbox(), nil)
	fmt.Fprintf(j.Out, "Moved %s back to the inbox.\n", formatCount(len(mail)-left, "message"))
	return explainLeft(left)
}

// unmarkInbox returns the arguments of "flags remove" that take the keyword from all messages in the inbox.
func (j *Job) unmarkInbox() []string {
	return []string{j.keyword(), "mailbox", inbox, "keyword", j.keyword()}
}

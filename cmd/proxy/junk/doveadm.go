package junk

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"sluice/cmd/proxy/copies"
)

// A Runner runs one of Dovecot's programs. It returns the output also with an error.
type Runner func(ctx context.Context, stdin, program string, args ...string) (stdout, stderr string, err error)

// RunWith returns a Runner of real programs with this environment.
func RunWith(environ []string) Runner {
	return func(ctx context.Context, stdin, program string, args ...string) (string, string, error) {
		var stdout, stderr bytes.Buffer
		c := exec.CommandContext(ctx, program, args...)
		c.Dir, c.Env, c.Stdin, c.Stdout, c.Stderr = "/", environ, strings.NewReader(stdin), &stdout, &stderr
		err := c.Run()
		return stdout.String(), stderr.String(), err
	}
}

// A doveadm runs each command for many users at once. One broken mailbox must not keep the others from being
// cleared, so it collects faults and goes on.
type doveadm struct {
	ctx    context.Context
	run    Runner
	faults []string
	// noInbox has the logins whose inbox does not exist and cannot be made, such as nobody's. Their errors are no faults.
	noInbox []string
}

var (
	faultLine   = regexp.MustCompile(`(?m)^(.*: )?(Error|Fatal|Panic): .*`)
	noInboxLine = regexp.MustCompile(`(?m)^doveadm\((.*?)\): Error: .*mkdir\(.*\) failed: Permission denied`)
)

// listFaults reads standard error. QUIRK: doveadm exits with 0 if it cannot open the storage of one user among several.
func listFaults(stderr string, err error) []string {
	faults := faultLine.FindAllString(stderr, -1)
	if len(faults) == 0 && err != nil {
		return []string{strings.TrimSpace(err.Error() + " " + stderr)}
	}
	// It has no way to create a folder only where it is missing.
	return slices.DeleteFunc(faults, func(line string) bool { return strings.HasSuffix(line, "Mailbox already exists") })
}

// withoutIndex has the options that turn off the full-text index, in Dovecot 2.3 and 2.4. An index compares words, so it
// misses an id or takes ID.2 for ID.1. It stays on for a move, which it has to learn of.
const withoutIndex = "-o plugin/fts= -o fts="

// call runs a command such as "flags add" for these logins, and decodes its rows, unless rows is nil.
func (d *doveadm) call(logins []string, command string, args []string, rows any) {
	if len(logins) == 0 {
		return
	}
	args = slices.Concat(strings.Fields(command), []string{"-F", "-"}, args)
	if rows != nil {
		args = slices.Concat(strings.Fields(withoutIndex), []string{"-f", "json"}, args)
	}
	stdout, stderr, err := d.run(d.ctx, strings.Join(logins, "\n")+"\n", "doveadm", args...)
	if command == "fetch" { // for that, Dovecot makes a folder only if the user has none
		d.noteNoInbox(stderr)
	}
	d.addFaults(stderr, err)
	if rows != nil && strings.TrimSpace(stdout) != "" {
		if err := json.Unmarshal([]byte(stdout), rows); err != nil {
			d.faults = append(d.faults, fmt.Sprintf("the output of %s cannot be read: %v", command, err))
		}
	}
}

func (d *doveadm) noteNoInbox(stderr string) {
	for _, line := range noInboxLine.FindAllStringSubmatch(stderr, -1) {
		if !slices.Contains(d.noInbox, line[1]) {
			d.noInbox = append(d.noInbox, line[1])
		}
	}
}

func (d *doveadm) addFaults(stderr string, err error) {
	for _, fault := range listFaults(stderr, err) {
		if login, _, _ := strings.Cut(strings.TrimPrefix(fault, "doveadm("), "): "); !slices.Contains(d.noInbox, login) {
			d.faults = append(d.faults, fault)
		}
	}
}

// mostFaults is how many of them are printed: 5. One cause often gives a line for each user.
const mostFaults = 5

// err returns the faults so far, or nil.
func (d *doveadm) err() error {
	faults := slices.Compact(slices.Sorted(slices.Values(d.faults)))
	if len(faults) == 0 {
		return nil
	}
	text := "doveadm had errors, so the numbers may be wrong and copies may be left. Correct the cause, and run this command again:"
	for _, fault := range faults[:min(len(faults), mostFaults)] {
		text += "\n  " + copies.Plain(fault)
	}
	if len(faults) > mostFaults {
		text += fmt.Sprintf("\n  and %d more", len(faults)-mostFaults)
	}
	return errors.New(text)
}

// A stored is a message in one user's folder.
type stored struct {
	Login    string `json:"username"`
	Folder   string `json:"mailbox"`
	FolderID string `json:"mailbox-guid"` // differs from user to user
	UID      string `json:"uid"`
	Flags    string `json:"flags"`
	Received string `json:"hdr.received"` // the values of all such fields, folded as in the message
}

func (s stored) isRead() bool { return slices.Contains(strings.Fields(s.Flags), `\Seen`) }

// fetch returns the messages that match a query, once each, even if two logins lead to one mailbox.
func (d *doveadm) fetch(logins, query []string) []stored {
	var found []stored
	d.call(logins, "fetch", append([]string{"mailbox mailbox-guid uid flags hdr.received"}, query...), &found)
	return dropRepeated(found)
}

func dropRepeated(found []stored) []stored {
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(found, func(s stored) bool {
		place := [2]string{s.FolderID, s.UID}
		isRepeated := seen[place]
		seen[place] = true
		return isRepeated
	})
}

// batchSize is how many ids or messages one command names: 500, far below the system's limit on arguments.
const batchSize = 500

// move moves messages to a folder, and returns how many are still where they were. Between the calls, others can
// change a mailbox, but a UID never comes to mean another message.
func (d *doveadm) move(mail []stored, to string, only ...string) (left int) {
	for batch := range slices.Chunk(mail, batchSize) {
		logins, query := listLogins(batch), matchStored(batch)
		d.call(logins, "move", slices.Concat([]string{to}, query, only), nil)
		left += len(d.fetch(logins, query))
	}
	return left
}

// mark gives messages a keyword.
func (d *doveadm) mark(mail []stored, keyword string) {
	for batch := range slices.Chunk(mail, batchSize) {
		d.call(listLogins(batch), "flags add", append([]string{keyword}, matchStored(batch)...), nil)
	}
}

func listLogins(mail []stored) []string {
	return listDistinct(mail, func(s stored) string { return s.Login })
}

// listDistinct returns the sorted names of a list's elements, without repetitions.
func listDistinct[T any](list []T, name func(T) string) (names []string) {
	for _, one := range list {
		names = append(names, name(one))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

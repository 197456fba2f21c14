package junk

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"sluice/internal/shell"
)

// PrintMove prints a shell script that does what Move does, for a Dovecot elsewhere. It has ids and dates, and no
// text of a message. It cannot check in which Received field an id is.
func (j *Job) PrintMove(ctx context.Context, script io.Writer) error {
	list, w, err := j.findWave()
	if err != nil {
		return err
	}
	if len(w.sought) == 0 {
		return list.Err()
	}
	folder := j.beginScript(ctx, script)[0]
	fmt.Fprintln(script, j.formatCommand("mailbox create", "-s", folder), "2>/dev/null || true") // most users have it
	fmt.Fprintln(script, j.formatCommand("flags remove", j.unmarkInbox()...))                    // left by an earlier move of other copies
	for batch := range slices.Chunk(w.sought, batchSize) {
		fmt.Fprintln(script, j.formatCommand(withoutIndex+" flags add", append([]string{j.keyword(), "mailbox", inbox}, matchIDs(batch)...)...))
	}
	fmt.Fprintln(script, j.formatCommand("move", folder, "mailbox", inbox, "keyword", j.keyword()))
	return list.Err()
}

// PrintUndo is PrintMove for Undo. It does not ask Sluice.
func (j *Job) PrintUndo(ctx context.Context, script io.Writer) error {
	for _, folder := range j.beginScript(ctx, script) {
		fmt.Fprintln(script, j.formatCommand("move", inbox, "mailbox", folder, "keyword", j.keyword()))
	}
	_, err := fmt.Fprintln(script, j.formatCommand("flags remove", j.unmarkInbox()...))
	return err
}

// beginScript prints what comes before the commands, and returns the folders for spam.
func (j *Job) beginScript(ctx context.Context, script io.Writer) []string {
	folders, _ := j.findFolders(ctx) // this host may have no Dovecot
	fmt.Fprintf(j.Out, "Nothing was moved. Run these commands as root where Dovecot is. If its folder for spam is not %s, add --folder.\n", folders[0])
	if j.Logins != nil {
		fmt.Fprintf(script, "logins=%s\n", shell.QuoteWord(strings.Join(j.Logins, "\n")))
	}
	return folders
}

// formatCommand returns a command for the job's users. It is broken before each OR, as terminals cut long lines.
func (j *Job) formatCommand(command string, args ...string) string {
	line := []string{"doveadm", command, "-A"}
	if j.Logins != nil {
		line = []string{"printf '%s\\n' \"$logins\" | doveadm", command, "-F -"}
	}
	for _, word := range args {
		if word == "OR" {
			line = append(line, "\\\n ")
		}
		line = append(line, shell.QuoteWord(word))
	}
	return strings.Join(line, " ")
}

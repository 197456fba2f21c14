package directory

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/policy/problem"
)

var (
	readingsOK      = metrics.NewCounter(`sluice_directory_readings_total{result="ok"}`)
	readingsDoubted = metrics.NewCounter(`sluice_directory_readings_total{result="doubted"}`)
	readingsFailed  = metrics.NewCounter(`sluice_directory_readings_total{result="failed"}`)
)

// report counts a reading, and logs it if it differs from the one before.
func (f *Follower) report(tenant string, before, o Outcome) {
	switch {
	case o.Doubted:
		readingsDoubted.Inc()
	case o.Error != "":
		readingsFailed.Inc()
	default:
		readingsOK.Inc()
	}
	switch {
	case o.Error != "" && o.Error != before.Error:
		f.Log.Warn("directory not followed", "tenant", tenant, "reason", o.Error)
	case o.Error == "" && (before.Error != "" || o.Added+o.Changed+o.Removed > 0):
		f.Log.Info("directory read", "tenant", tenant, "mailboxes", o.Mailboxes, "added", o.Added, "changed", o.Changed, "removed", o.Removed)
	}
}

// findProblems returns the number of directories, and a Problem for each that fails, sorted.
func (f *Follower) findProblems() (directories int, all []problem.Problem) {
	const meanwhile = " No mail is rejected for it: meanwhile the mail server checks recipients."
	for tenant, source := range f.Sources() {
		directories++
		name := "The directory"
		if tenant != "" {
			name += " of " + tenant
		}
		o, known := f.last(tenant, source)
		since := "This began at " + o.Since.UTC().Format("2 January 15:04 UTC") + ". "
		say := func(what, remedy string) {
			all = append(all, problem.Problem{Code: problem.DirectoryFailing, Subject: "tenant:" + tenant, Tenant: tenant, What: name + what, Remedy: remedy + meanwhile})
		}
		switch {
		case !known:
		case o.Doubted:
			say(" has a sync that is not applied, so no mailbox is removed: "+o.Error,
				since+`Try the filter with "sluice directory". If the sync is right, confirm it under Mailboxes, or call sync with force.`)
		case o.Error != "":
			say(" cannot be read: "+o.Error,
				since+"Mailboxes and roles stay as they were. It is tried again within a minute.")
		case time.Since(o.Next) >= overdue:
			say(" has not been read in time", "See whether all pods are ready.")
		}
	}
	slices.SortFunc(all, func(a, b problem.Problem) int { return strings.Compare(a.What, b.What) })
	return directories, all
}

// maxProblems is the largest number of directories that Problems names: 20.
const maxProblems = 20

// Problems returns what is wrong with the directories.
func (f *Follower) Problems() []problem.Problem {
	_, all := f.findProblems()
	if more := len(all) - maxProblems; more > 0 {
		return append(all[:maxProblems], problem.Problem{
			Code: problem.DirectoryFailing, What: "Sync is failing for more directories", Remedy: fmt.Sprintf("%d more. The log names each tenant.", more),
		})
	}
	return all
}

// WriteGauges writes the numbers of directories, if there is one.
func (f *Follower) WriteGauges(w io.Writer) {
	if n, failing := f.findProblems(); n > 0 {
		metrics.WriteGaugeUint64(w, "sluice_directories", uint64(n))
		metrics.WriteGaugeUint64(w, "sluice_directories_failing", uint64(len(failing)))
	}
}

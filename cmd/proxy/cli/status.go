package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"sluice/daemon"
	"sluice/internal/secrets"
	"sluice/mail/wire"
	"sluice/policy/problem"
	"sluice/tracking/stats/summary"
)

type siteStatusCommand struct {
	JSON bool `help:"Print a JSON object, with all problems."`
	adminFlags
}

// Help is printed below the flags.
func (*siteStatusCommand) Help() string {
	return "A wrong flag exits with 64, as for every command. That says nothing about Sluice."
}

// maxFailure is how much of an error is printed: 300 bytes, as another service may answer with a whole page.
const maxFailure = 300

// shownProblems is how many problems fit on a screen beside the counts: 5.
const shownProblems = 5

// Run exits as monitoring plugins do. These print their failures to the standard output, too.
func (c *siteStatusCommand) Run(a *app) error {
	var s daemon.SiteStatus
	body, err := c.ask(a, http.MethodGet, "/-/status", nil, nil)
	if err == nil && (json.Unmarshal([]byte(body), &s) != nil || !slices.Contains(daemon.States, s.State)) {
		err = errors.New("the answer is not that of Sluice")
	}
	if err != nil {
		s = daemon.SiteStatus{State: "critical", Headline: "No status: " + wire.OneLine(secrets.Redact(err.Error()), maxFailure), Problems: []problem.Problem{}}
	}
	if c.JSON {
		_ = json.NewEncoder(a.stdout).Encode(s) // the exit code counts
	} else {
		printSiteStatus(a.stdout, s)
	}
	return exitCode(slices.Index(daemon.States, s.State))
}

func printSiteStatus(w io.Writer, s daemon.SiteStatus) {
	if n := problem.CountFaults(s.Problems); n > 0 && problem.WaitingSince(s.Problems).IsZero() { // else the headline is the alarm
		s.Headline = fmt.Sprintf("%d %s. %s", n, map[bool]string{true: "problem", false: "problems"}[n == 1], s.Headline)
	}
	fmt.Fprintf(w, "%s: %s\n", strings.ToUpper(s.State), s.Headline)
	if h := s.LastHour; h != nil {
		var counts []string
		for _, one := range h.List("") {
			counts = append(counts, one.String())
		}
		fmt.Fprintln(w, strings.TrimSpace("Last hour: "+strings.Join(counts, ", ")+". "+h.Caveat(time.Now())))
	}
	for i, p := range s.Problems {
		if p.Cause != "" {
			fmt.Fprintf(w, "  Because of this: [%s] %s\n", p.Code, p.What)
			continue
		}
		if problem.CountCauses(s.Problems[:i]) == shownProblems {
			fmt.Fprintf(w, "And %d more; --json prints all.\n", problem.CountCauses(s.Problems[i:]))
			break
		}
		if p.Pod != "" {
			p.What += " (on " + p.Pod + ")"
		}
		fmt.Fprintf(w, "%s [%s] %s\n", p.Severity.Word(), p.Code, p.What)
		isSetting := p.Code == problem.SettingIneffective || p.Code == problem.SettingDoubtful
		if p.Severity != problem.Advice || p.Code == problem.MailUnrouted || isSetting { // these are no mere suggestions
			fmt.Fprintf(w, "  %s\n", p.Remedy)
		}
	}
	if s.Today == nil {
		return
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(out, "\nMESSAGES (UTC)\tTODAY\tYESTERDAY\n")
	for i, c := range summary.ListCounts("") {
		if today, yesterday := s.Today[c.Key], s.Yesterday[c.Key]; i < summary.Outcomes || today+yesterday > 0 {
			fmt.Fprintf(out, "%s\t%d\t%d\n", c.Title, today, yesterday)
		}
	}
	_ = out.Flush() // the exit code counts
	if s.Incomplete {
		fmt.Fprintln(w, "The counts may be too low: a pod or a store has not answered.")
	}
}

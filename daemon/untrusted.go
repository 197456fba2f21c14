package daemon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/stream/upstream"
)

const (
	// untrustedSpan is how long a domain is named after its last attempt: two hours. Postfix retries within 70 minutes.
	untrustedSpan = 2 * time.Hour
	// untrustedKept is the largest number of domains that are remembered, and untrustedNamed that of those in the status.
	untrustedKept, untrustedNamed = 1000, 5
)

// An untrustedWatch knows the domains whose outgoing mail waits, as their servers' certificates are not trusted.
type untrustedWatch struct {
	tried *lru.Cache[string, time.Time] // the last attempt, by domain
}

func newUntrustedWatch() untrustedWatch {
	tried, _ := lru.New[string, time.Time](untrustedKept) // the size is positive
	return untrustedWatch{tried}
}

// note learns from the end of a transaction.
func (w untrustedWatch) note(r *stream.Record) {
	if r.Direction == policy.Incoming {
		return
	}
	for _, to := range r.Recipients {
		switch {
		case strings.HasPrefix(to.Reply, "451 4.7.5 ") && strings.HasSuffix(to.Reply, upstream.Untrusted):
			w.tried.Add(strings.ToLower(to.To.Domain()), r.Time)
		case cmp.Or(to.Verdict, r.Verdict) == stream.Delivered && !to.Earlier:
			w.tried.Remove(strings.ToLower(to.To.Domain()))
		}
	}
}

func (w untrustedWatch) listProblems(now time.Time) []problem.Problem {
	domains := slices.DeleteFunc(w.tried.Keys(), func(domain string) bool {
		last, _ := w.tried.Peek(domain)
		return now.Sub(last) > untrustedSpan
	})
	if len(domains) == 0 {
		return nil
	}
	slices.Sort(domains)
	named := strings.Join(domains[:min(len(domains), untrustedNamed)], ", ")
	if more := len(domains) - untrustedNamed; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	return []problem.Problem{{
		Code: problem.ServerUntrusted,
		What: "Outgoing mail for these domains waits, as a server's certificate is not trusted: " + named,
		Remedy: "Your mail server tries again, until it bounces the mail. Often only the owner of the recipients' server, or of your smart host, " +
			"can correct the certificate. But if it is from a public CA whose root is missing here, " + upstream.AddRoot + ".",
	}}
}

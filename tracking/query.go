package tracking

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/tracking/mailquery"
	"sluice/tracking/stats"
)

// A Query describes the mail to search for. All fields that are set must match.
type Query struct {
	// Owners say whose mail may be seen: an address ("ann@school.test", with
	// ann+shop@school.test), a domain, "tenant:school", or policy.Everybody. Results contain no
	// other recipients. Without owners nothing is found.
	Owners []string
	// Tenures limit some of the owners. Log.Search sets them: see Config.TenureOf.
	Tenures map[string]*Tenure `json:",omitempty"`

	IDs []string // of transactions or sessions; one must match
	// Rcpt and From are an address or a domain, in any notation. From may be the reverse-path or the
	// author.
	Rcpt, From string
	// Addresses are addresses or domains, each of which must be the reverse-path, the author or a
	// recipient.
	Addresses []string
	// Words must each occur somewhere in an outcome: in an address, a subject, a rule and so on.
	// Case does not matter. An IP address or a network is compared with the client's address.
	Words []string
	// Subject is a pasted subject. An outcome that has it matches in place of Words, and of Addresses that it
	// contains; without either, no other outcome does.
	// NotSubject leaves out what Subject would find.
	Subject, NotSubject string `json:",omitempty"`
	// MessageID has no angle brackets. Like Subject, it matches in place of Words and Addresses.
	MessageID string `json:",omitempty"`
	// Verdict is an Ending, or verdicts of the log with commas.
	Verdict string
	// Hold restricts the search to mail that is held for somebody, whatever happened to it for
	// others.
	Hold bool
	// Brief, with Hold, allows the search to leave out attempts that have the same result as an earlier
	// one of the last 24 hours. Then it does not read the outcomes of other mail.
	Brief bool `json:",omitempty"`
	// Shadow restricts the search to delivered mail that would have been refused, held or deferred
	// without shadow mode (Outcome.Would).
	Shadow bool `json:",omitempty"`
	// Would restricts the search to mail with this Outcome.Would. Delivered finds delivered mail that has none.
	Would Ending `json:",omitempty"`
	// Shown restricts the search to mail that is shown with one of these endings: Outcome.Would if there is one, and
	// else Outcome.Ending.
	Shown []Ending `json:",omitempty"`
	// Kind restricts the search to mail that was stopped, or would have been, as spam, phishing, malware or by own_rules.
	Kind string `json:",omitempty"`
	// MinScore and MaxScore bound Outcome.Score; both count. Nil: no bound.
	MinScore, MaxScore *float64 `json:",omitempty"`
	// Judged restricts the search to mail whose content has come, and that is not Waiting.
	Judged bool `json:",omitempty"`
	// Attempts requests Outcome.Steps, and that Result.Counts and Result.Shown count the attempts of a message once.
	Attempts bool `json:",omitempty"`
	// Envelopes, with Attempts, restricts the search to mail that has one of these in its steps.
	Envelopes []uint64 `json:",omitempty"`
	// Since and Until bound Outcome.Time; Until is exclusive. Zero: no bound.
	Since, Until time.Time

	// Limit is the largest number of outcomes on a page, at most 1,000. Zero means 50.
	Limit int
	// Next is Result.Next of the previous page.
	Next string
	// Count requests Result.Counts, for which the whole memory is read, and what only the stores have.
	Count bool
	// Depth bounds the cost of Count, and of a page with MinScore or MaxScore: each pod looks only at about so many
	// outcomes of the owners, the newest between Since and Until, and so do the stores. See Result.CountedSince and
	// Result.Unfinished. Zero, or with IDs: no bound.
	Depth int `json:",omitempty"`

	// AliasesOf, if not nil, returns the other addresses for which Rcpt, From or one of Addresses stands. Each visitor
	// may know others. It must be safe for several goroutines.
	AliasesOf func(address string) []string `json:"-"`
	// Aliases has its results, for the other pods. Log.Search sets them.
	Aliases map[string][]string `json:",omitempty"`
}

const (
	defaultLimit = 50
	maxLimit     = 1000
)

// A FieldError reports an invalid field in a form for ReadQuery.
type FieldError struct{ Field, Problem string }

func (e *FieldError) Error() string { return e.Field + ": " + e.Problem }

// ReadQuery parses the fields of a form or URL: q (see ParseQuery), rcpt, from, verdict, would, shown, kind, min_score,
// max_score, since, until, limit and next. A time is a date, an age such as "24h" or "7d", or as in RFC 3339; a
// date in until includes that day. verdict may also be "all", or "shadow" for Query.Shadow. shown is a list with commas.
// The caller sets Query.Owners. The error is a *FieldError.
func ReadQuery(form url.Values, now time.Time) (Query, error) {
	q := ParseQuery(form.Get("q"), now)
	if rcpt := strings.TrimSpace(form.Get("rcpt")); rcpt != "" {
		if q.Rcpt != "" {
			q.Addresses = append(q.Addresses, q.Rcpt)
		}
		q.Rcpt = rcpt
	}
	q.From, q.Verdict, q.Next = strings.TrimSpace(form.Get("from")), strings.ToLower(form.Get("verdict")), form.Get("next")
	switch q.Verdict {
	case "all":
		q.Verdict = ""
	case "shadow":
		q.Verdict, q.Shadow = "", true
	}
	q.Would = Ending(form.Get("would"))
	if q.Would != "" && !slices.Contains(Endings[:], q.Would) {
		return Query{}, &FieldError{"would", "write delivered, marked, held, waiting or refused"}
	}
	for word := range strings.SplitSeq(strings.Join(form["shown"], ","), ",") {
		switch e := Ending(strings.TrimSpace(word)); {
		case e == "" || slices.Contains(q.Shown, e):
		case slices.Contains(Endings[:], e):
			q.Shown = append(q.Shown, e)
		default:
			return Query{}, &FieldError{"shown", "write delivered, marked, held, waiting or refused, or several with commas"}
		}
	}
	q.Kind = form.Get("kind")
	if _, known := stats.KindNames[q.Kind]; q.Kind != "" && !known {
		return Query{}, &FieldError{"kind", "write spam, phishing, malware or own_rules"}
	}
	for name, to := range map[string]**float64{"min_score": &q.MinScore, "max_score": &q.MaxScore} {
		if text := strings.TrimSpace(form.Get(name)); text != "" {
			score, ok := mailquery.ReadScore(text)
			if !ok {
				return Query{}, &FieldError{name, "write a number, such as 5 or 7.5"}
			}
			*to = &score
		}
	}
	for _, f := range [...]struct {
		name string
		to   *time.Time
		day  int // days to add to a date without a time
	}{{"since", &q.Since, 0}, {"until", &q.Until, 1}} {
		text := strings.TrimSpace(form.Get(f.name))
		if text == "" {
			continue
		}
		t, ok := readTime(text, now, f.day)
		if !ok {
			return Query{}, &FieldError{f.name, `write a date such as 2026-12-17, or "24h" or "7d" ago`}
		}
		*f.to = t
	}
	if text := form.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > maxLimit {
			return Query{}, &FieldError{"limit", "write a number from 1 to " + strconv.Itoa(maxLimit)}
		}
		q.Limit = n
	}
	if q.Next != "" {
		if _, err := parsePosition(q.Next); err != nil {
			return Query{}, &FieldError{"next", err.Error()}
		}
	}
	return q, nil
}

// readTime returns the time that text means, if any. It adds days to a date without a time.
func readTime(text string, now time.Time, days int) (time.Time, bool) {
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, true
	}
	if t, err := time.ParseInLocation(time.DateOnly, text, now.Location()); err == nil {
		return t.AddDate(0, 0, days), true
	}
	if n, err := strconv.Atoi(strings.TrimSuffix(text, "d")); err == nil && strings.HasSuffix(text, "d") && n >= 0 && n <= maxDays {
		return now.AddDate(0, 0, -n), true
	}
	ago, err := time.ParseDuration(text)
	return now.Add(-ago), err == nil && ago >= 0
}

// maxDays is how far back a time may be: 100 years.
const maxDays = 36525

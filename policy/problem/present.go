package problem

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/internal/manual"
)

// consequences has, for a code whose problem is critical or worse, the codes of the problems that it brings about.
var consequences = map[Code][]Code{
	ResolverDown: {ResolverDown, DNSListOff, DNSListEmpty, LinkListFailing, FeedOld, ACMEFailing, LLMFailing, SignOnFailing, DirectoryFailing},
	RedisFailing: {RedisFailing, PodMissing, StateUnread, StateUnsaved},
	StoreFailing: {StateUnread, StateUnsaved, VaultRefusing, VaultUncopied, VaultMaintenance, SpoolUnread, DigestsFailing},
	ModuleDown:   {},
	ServerDown:   {DigestsFailing, SpoolWaiting},
	Spooling:     {DigestsFailing},
	MailDeferred: {DigestsFailing, SpoolWaiting},
	MailRefused:  {DigestsFailing, NoticeFailed},
}

// lead is how much sooner than its cause a consequence may be noticed: 5 minutes.
const lead = 5 * time.Minute

func (p Problem) follows(cause Problem) bool {
	if cause.Severity.Rank() < Critical.Rank() && (p.Cause == "" || p.Severity != cause.Severity) { // it would come first, and give the site a better state than it has
		return false
	}
	if p.Cause != "" { // who found it knows why
		return p.Cause == cause.Key()
	}
	return slices.Contains(consequences[cause.Code], p.Code) && p.Severity.Rank() <= cause.Severity.Rank() && p.Since.After(cause.Since.Add(-lead))
}

// Present returns merged problems as people get them. A consequence stands behind its cause, one of each code, so that
// programs still find the codes. The texts name the reach, and have their times in the zone of now.
func Present(all []Problem, now time.Time) []Problem {
	all = joinUnrouted(all)
	var groups [][]Problem // a cause, and its consequences
	for _, isCause := range []bool{true, false} {
		for _, p := range all {
			if _, has := consequences[p.Code]; (has && p.Cause == "") != isCause {
				continue
			}
			if i := slices.IndexFunc(groups, func(g []Problem) bool { return p.follows(g[0]) }); i >= 0 {
				p.Cause = groups[i][0].Key()
				groups[i] = append(groups[i], p)
			} else {
				p.Cause = ""
				groups = append(groups, []Problem{p})
			}
		}
	}
	slices.SortStableFunc(groups, func(a, b []Problem) int { return b[0].Severity.Rank() - a[0].Severity.Rank() })
	shown := []Problem{}
	for _, g := range groups {
		shown = append(append(shown, g[0]), joinAlike(g[1:])...)
	}
	for i, p := range shown {
		shown[i].What, shown[i].Remedy = moveTimes(p.describe(), now), manual.Locate(moveTimes(p.Remedy, now))
	}
	return shown
}

// joinAlike returns the first problem of each code, which says how many more there are.
func joinAlike(all []Problem) (joined []Problem) {
	counts := map[Code]int{}
	for _, p := range all {
		counts[p.Code]++
		if counts[p.Code] == 1 {
			joined = append(joined, p)
		}
	}
	for i, p := range joined {
		if more := counts[p.Code] - 1; more > 0 {
			joined[i].What = fmt.Sprintf("%s (and %d more like it)", strings.TrimSuffix(p.What, "."), more)
		}
	}
	return joined
}

// CountCauses returns the number of problems that follow from no other.
func CountCauses(all []Problem) (n int) {
	for _, p := range all {
		if p.Cause == "" {
			n++
		}
	}
	return n
}

// CountFaults is CountCauses without advice.
func CountFaults(all []Problem) int {
	return CountCauses(slices.DeleteFunc(slices.Clone(all), func(p Problem) bool { return p.Severity == Advice }))
}

// Whoever finds a problem knows no zone, and may be a pod of an earlier release. So texts have their times in UTC.
var timeInText = regexp.MustCompile(`\b(\d{4}-\d\d-\d\d |\d\d? [A-Z][a-z]+ (at )?)?\d\d:\d\d UTC`)

// moveTimes returns a text with its times in the zone of now. One without a year or a day is taken to be near now.
func moveTimes(text string, now time.Time) string {
	if _, offset := now.Zone(); offset == 0 && now.Format("MST") == "UTC" {
		return text
	}
	year, today := now.UTC().Format("2006 "), now.UTC().Format("2006-01-02 ")
	return timeInText.ReplaceAllStringFunc(text, func(found string) string {
		t, err := time.Parse("2006-01-02 15:04 UTC", found)
		if err != nil {
			if t, err = time.Parse("2006 2 January 15:04 UTC", year+strings.Replace(found, " at ", " ", 1)); t.After(now.AddDate(0, 6, 0)) {
				t = t.AddDate(-1, 0, 0)
			}
		}
		if err != nil {
			if t, err = time.Parse("2006-01-02 15:04 UTC", today+found); t.After(now) {
				t = t.AddDate(0, 0, -1)
			}
		}
		if err != nil {
			return found
		}
		return Clock(t, now)
	})
}

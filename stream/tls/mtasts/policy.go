// Package mtasts finds the MTA-STS policies of recipients' domains (RFC 8461).
//
// A Cache (cache.go) reads a domain's TXT record, fetches the policy that it announces (fetch.go),
// and keeps it until its max_age, also for other pods (register.go). policy.go parses records and
// policies. The package applies no policy, and sends no reports.
package mtasts

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Mode says what follows if a server does not fit the policy. The numbers are shared between pods.
type Mode uint8

const (
	None    Mode = iota // the domain has withdrawn its policy
	Testing             // nothing
	Enforce             // no delivery
)

var modes = map[string]Mode{"none": None, "testing": Testing, "enforce": Enforce}

const (
	// longestAge is the largest max_age: a year (RFC 8461 section 3.2). A larger one is cut.
	longestAge = 31557600 * time.Second
	// maxPatterns is the number of mx lines that count: 256. Further hosts get no mail.
	maxPatterns = 256
)

// A pattern is the hash of an mx line. Hashes have one size, so that most policies fit a register,
// and do not show other pods' memory whom people write to.
type pattern [12]byte

// validPattern matches a domain, perhaps after "*." (RFC 8461 section 3.2).
//
// QUIRK: a final dot and underscores are accepted, as they occur in MX records.
var validPattern = regexp.MustCompile(`^(\*\.)?[\w-]+(\.[\w-]+)*\.?$`)

func patternOf(text string) pattern {
	sum := sha256.Sum256([]byte(strings.ToLower(strings.TrimSuffix(text, "."))))
	return pattern(sum[:len(pattern{})])
}

// A Policy is what a domain demands. It does not change once a Cache has returned it.
type Policy struct {
	Mode     Mode
	maxAge   time.Duration
	patterns []pattern

	id      string // of the TXT record
	fetched time.Time
	partial bool // it came from a register, which had no room for all patterns
}

// Names reports whether the policy allows an MX host. A "*" stands for exactly one label.
func (p *Policy) Names(host string) bool {
	label, parent, _ := strings.Cut(host, ".")
	return label != "" && (slices.Contains(p.patterns, patternOf(host)) || slices.Contains(p.patterns, patternOf("*."+parent)))
}

func (p *Policy) expires() time.Time { return p.fetched.Add(p.maxAge) }

// parse reads the text of a policy (RFC 8461 section 3.2). Unknown fields are ignored, and of a
// repeated field other than mx the first counts. Errors quote nothing.
//
// QUIRK: blank lines, a byte order mark, lines that are no field and an invalid mx are ignored, too.
// To refuse them would mean to send without the policy.
func parse(text string) (*Policy, error) {
	p, fields := new(Policy), map[string]string{}
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		name, value, is := strings.Cut(line, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		switch _, seen := fields[name]; {
		case !is, seen:
		case name != "mx":
			fields[name] = value
		case validPattern.MatchString(value) && len(p.patterns) < maxPatterns:
			p.patterns = append(p.patterns, patternOf(value))
		}
	}
	mode, known := modes[fields["mode"]]
	age, err := strconv.ParseUint(fields["max_age"], 10, 64)
	switch {
	case fields["version"] != "STSv1":
		return nil, errors.New("version is not STSv1")
	case !known:
		return nil, errors.New("mode is not enforce, testing or none")
	case err != nil:
		return nil, errors.New("max_age is no number of seconds")
	case mode != None && len(p.patterns) == 0:
		return nil, fmt.Errorf("mode %s needs an mx", fields["mode"])
	}
	p.Mode, p.maxAge = mode, time.Duration(min(age, uint64(longestAge/time.Second)))*time.Second
	return p, nil
}

// maxID is the length of the longest id: 32 octets (RFC 8461 section 3.1).
const maxID = 32

// announced returns the id of the policy that TXT records announce, or "". Exactly one record must
// be for MTA-STS (RFC 8461 section 3.1).
func announced(records []string) string {
	var fields []string
	for _, r := range records {
		if f := strings.Split(r, ";"); strings.TrimRight(f[0], " \t") == "v=STSv1" {
			if fields != nil {
				return ""
			}
			fields = f
		}
	}
	for _, f := range fields {
		if id, is := strings.CutPrefix(strings.TrimSpace(f), "id="); is && len(id) <= maxID {
			return id
		}
	}
	return ""
}

package antivirus

import (
	"slices"
	"strconv"
	"strings"
)

// noThreat has what services write into a field for threats if there is none.
//
// QUIRK: Kaspersky's sends "X-Virus-ID: no threats" for clean content.
var noThreat = []string{"", "0", "-", "none", "clean", "no threats"}

// A report is what a header field says about one thing that a service has found.
type report struct {
	name string
	// malware and obstacle are set if the field says which of the two it is. An obstacle kept the service
	// from scanning: an encrypted container, a limit, or its own rule about sizes and names.
	malware, obstacle bool
}

// readThreats returns the vote that follows from these header fields of an answer. named is false if they
// report nothing. An obstacle is no malware, even if other fields repeat its name; but it does not hide
// malware that is reported beside it. Nor does a guess.
func (a *answer) readThreats(fields []string) (vote Vote, named bool) {
	var all []report
	for _, field := range fields {
		if field == "x-blocked-reason" && (a.code == 204 || a.code >= 500) {
			continue // nothing was blocked for its content
		}
		for _, value := range slices.Concat(a.fields.Values(field), a.http.Values(field)) {
			value = strings.Trim(value, `" `)
			if !slices.Contains(noThreat, strings.ToLower(value)) {
				all = append(all, readReports(field, value)...)
			}
		}
	}
	hindered := slices.ContainsFunc(all, func(r report) bool { return r.obstacle })
	vote = unscannable(Limit)
	for _, r := range all {
		switch v := infected([]byte(strings.TrimSpace(r.name))); {
		case v.Result == Unscannable && vote.Result != Infected:
			vote = v
		case hindered && !r.malware, v.Result != Infected:
		case !heuristic(v.Name):
			return v, true
		case vote.Result != Infected:
			vote = v
		}
	}
	return vote, len(all) > 0
}

// readReports parses the value of a field (draft-stecher-icap-subid, sections 4.5 and 4.6).
func readReports(field, value string) []report {
	switch field {
	case "x-infection-found": // Type=0; Resolution=2; Threat=Eicar;
		r := report{name: value}
		for parameter := range strings.SplitSeq(value, ";") {
			key, text, _ := strings.Cut(parameter, "=")
			switch text = strings.TrimSpace(text); strings.ToLower(strings.TrimSpace(key)) {
			case "type": // 0: an infection; 1: against a rule for mail; 2: against one for containers
				r.malware, r.obstacle = text == "0", text == "1" || text == "2"
			case "threat": // the last parameter: what follows may come from the message
				r.name = text
				return []report{r}
			}
		}
		return []report{r}
	case "x-violations-found":
		if all := readViolations(strings.Fields(value)); len(all) > 0 {
			return all
		}
	}
	return []report{{name: value}}
}

// readViolations parses a count, and for each violation a file, a description, the number of the threat
// and that of what was done. Their lines have been joined, so a file's name counts as one word.
//
// QUIRK: Symantec's engine gives obstacles negative numbers. Others give 0 to everything.
func readViolations(words []string) (all []report) {
	for start, i := 1, 3; i+1 < len(words); i++ {
		id, err := strconv.Atoi(words[i])
		if err != nil || !slices.Contains([]string{"0", "1", "2"}, words[i+1]) {
			continue
		}
		all = append(all, report{name: strings.Join(words[start+1:i], " "), malware: id > 0 && words[0] != "1", obstacle: id < 0})
		start, i = i+2, i+3
	}
	return all
}

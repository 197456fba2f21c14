package antivirus

import (
	"regexp"
	"slices"
	"strings"

	"sluice/policy"
)

// Advisers have no field that says "virus". These are the ways in which clamav-milter and rspamd's module antivirus
// say it. Names such as CLAM_VIRUS_FAIL and CLAM_VIRUS_ENCRYPTED mean that nothing was found.
var (
	virusWords  = regexp.MustCompile(`(?i)\b(virus|malware) (found|detected)\b|\b(found|detected|contains) (a )?(virus|malware)\b|\binfected\b|\bby clamav-milter\b`)
	virusSymbol = regexp.MustCompile(`(^|_)VIRUS(_FOUND)?$`)
)

// noteWords records whether an adviser's reply, reason or X-Virus-Status names a virus.
func (o *advice) noteWords(text string) { o.virus = o.virus || virusWords.MatchString(text) }

// markVirus begins the detail of a finding with "virus" if the adviser stops the message and has named one. The second
// scan of mail from the vault heeds only these.
func (o *advice) markVirus(f *policy.Finding) {
	if _, action, _ := strings.Cut(f.Rule, "."); o.virus && slices.Contains([]string{"reject", "discard", "quarantine"}, action) {
		f.Detail = strings.TrimSpace("virus " + f.Detail)
	}
}

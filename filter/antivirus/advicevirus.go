package antivirus

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Advisers have no field that says "malware", and their scores and actions are the operator's choice. So it is read
// from their symbols, header fields and words, and then counts as if clamd had found it.

// A symbol is a rule of rspamd or SpamAssassin that has matched.
type symbol struct {
	name    string
	options []string // rspamd's antivirus module has the names of malware here
}

const scannerNames = `(CLAM(AV|D)?|SOPHOS|SAVAPI|AVIRA|AVAST|FPROT|KASPERSKY(_AV|_SE)?|ESET)`

var (
	// scannerSymbol matches the names in the manuals of rspamd and of SpamAssassin's plugins for ClamAV.
	scannerSymbol = regexp.MustCompile(`^((AV_)?` + scannerNames + `(_VIRUS|_MALWARE)?|(AV_|ICAP_)?VIRUS(_FOUND)?|JUST_EICAR)$`)
	// virusSymbol also matches rules about words, such as CORONA_VIRUS.
	virusSymbol = regexp.MustCompile(`_VIRUS(_FOUND)?$`)
	// obstacleSymbol matches what rspamd's antivirus module says of content in which it has found nothing.
	obstacleSymbol = regexp.MustCompile(`(VIRUS|AV|` + scannerNames + `)_(FAIL|ENCRYPTED|MACRO)$`)
	// spamSymbol matches the symbols to which operators map signatures that are not of malware.
	spamSymbol = regexp.MustCompile(`(^|_)(SPAM|JUNK|SCAM|PHISH(ING)?|PUA)(_|$)`)

	// signatureName matches ClamAV's names, which show a scanner under any symbol. Other symbols quote names of files.
	signatureName = regexp.MustCompile(`^((Andr|Archive|Asp|Clamav|Doc|Dos|Email|Emf|Gif|Html|Hwp|Img|Ios|Java|Js|Legacy|Lnk|Multios|Ole2|Osx|Pdf|Php|Ppt|Py|Rtf|` +
		`Swf|Tif|Ttf|Txt|Unix|Vbs|Win|Xls|Xml)\.[A-Z][a-z]+\.[\w.]+(-\d+){1,2}|Eicar(-Test)?-Signature|[^\s@]+\.UNOFFICIAL)$`)
	// otherFinding matches what scanners report in the place of malware: guesses, obstacles and spam.
	otherFinding = regexp.MustCompile(`\b(Heuristics|PUA)\.|(?i:file (is encrypted|contains macros)|\.(spam(l|img|attach)?|junk|jurlbl|scam[4l]?|lott)[.-])`)

	// malwareWords match a reply or a reason, with the names that follow.
	malwareWords = regexp.MustCompile(`(?i)(?:\b(?:virus|malware) (?:found|detected)|\b(?:found|detected|contains) (?:a )?(?:virus|malware)|` +
		`\bthreat found with icap scanner|\binfected|\bby clamav-milter)\b(?::? *["(]([^")]+)|: *(\S+)$)?`)
	// otherWords match those that deny malware, or are about the client.
	otherWords = regexp.MustCompile(`(?i)\b(no|not|if|whether) (a |it is )?(virus|malware|infected)|\b(host|ip|address|client|computer|network)\b[^:;]* infected`)

	// infectedStatus matches "Infected (Eicar)" and "Yes (Eicar)".
	infectedStatus = regexp.MustCompile(`(?is)^(?:infected|yes)\b[ ,:(]*(?:message contains virus:|with )?([^)]*)`)
	// symbolInResult matches "CLAM_VIRUS(0.00)[Eicar]" in rspamd's X-Spamd-Result.
	symbolInResult = regexp.MustCompile(`;\s*(\w+)\(-?[0-9.]+\)\[([^\]]*)`)
)

// statusFields have the result of a scan: by clamav-milter, rspamd, SpamAssassin's plugin and amavis.
var statusFields = []string{"x-virus-status", "x-virus", "x-spam-virus", "x-amavis-alert"}

// findMalware returns the name of the malware that an adviser has found, or "". chosen is EngineSettings.MalwareSymbols.
func (o *advice) findMalware(chosen []string) string {
	var names []string
	reported := false // a scanner's result is known, which says more than the words of a reply
	for _, s := range o.symbols {
		names = append(names, s.listFindings(chosen, o.word == "reject" || o.word == "discard" || o.word == "quarantine")...)
		reported = reported || obstacleSymbol.MatchString(s.name)
	}
	for _, f := range o.fields {
		if slices.Contains(statusFields, strings.ToLower(f.name)) {
			names, reported = append(names, readStatus(strings.TrimSpace(f.value))...), true
		}
	}
	for _, text := range o.words {
		switch m := malwareWords.FindStringSubmatch(text); {
		case m == nil, otherWords.MatchString(text):
		case m[1]+m[2] != "":
			names = append(names, splitNames(m[1]+m[2])...)
		case !reported && len(names) == 0 && !otherFinding.MatchString(text):
			names = append(names, "")
		}
	}
	for _, name := range names {
		name = cutFileName(name)
		if !otherFinding.MatchString(name) {
			return sanitise([]byte(name))
		}
	}
	return ""
}

// listFindings returns what a virus scanner has found, if the symbol is a scanner's. stopped: the adviser stops the message.
func (s symbol) listFindings(chosen []string, stopped bool) []string {
	switch {
	case slices.ContainsFunc(chosen, func(name string) bool { return strings.EqualFold(name, s.name) }):
	case len(chosen) > 0, obstacleSymbol.MatchString(s.name), spamSymbol.MatchString(s.name), strings.HasPrefix(s.name, "FORCE_ACTION_"):
		return nil
	case scannerSymbol.MatchString(s.name):
	case virusSymbol.MatchString(s.name) && (stopped || len(s.options) > 0):
	default:
		return keepSignatures(s.options)
	}
	if len(s.options) == 0 {
		return []string{s.name}
	}
	return s.options
}

// readStatus returns what one of statusFields has found. rspamd's has only the names, or the operator's word for clean.
func readStatus(value string) []string {
	if m := infectedStatus.FindStringSubmatch(value); m != nil {
		return splitNames(cmp.Or(m[1], "unnamed"))
	}
	return keepSignatures(splitNames(value))
}

// readSymbols returns the symbols in rspamd's X-Spamd-Result.
func readSymbols(value string) (all []symbol) {
	for _, m := range symbolInResult.FindAllStringSubmatch(value, -1) {
		all = append(all, symbol{m[1], splitNames(m[2])})
	}
	return all
}

// noteTests records SpamAssassin's tests.
func (o *advice) noteTests(names []string) {
	for _, name := range names {
		o.symbols = append(o.symbols, symbol{name: name})
	}
}

func keepSignatures(names []string) (kept []string) {
	for _, name := range names {
		if signatureName.MatchString(cutFileName(name)) {
			kept = append(kept, name)
		}
	}
	return kept
}

func splitNames(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return c == ',' || c == ';' })
}

// cutFileName drops what rspamd's show_attachments appends to a name. The sender has chosen it.
func cutFileName(name string) string {
	name, _, _ = strings.Cut(name, "|")
	return strings.TrimSpace(name)
}

package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/secrets"
)

// Checks quote the values that they refuse, and so do the libraries below them. None has to know which value is a
// secret: every problem leaves this package through redact. That removes the values which the decoder has hidden
// because of their origin, and then all that has the form of a secret.

// A hiddenValue is a value that no problem may quote.
type hiddenValue struct {
	text    string
	standIn string // what problems have instead
	at      Position
	key     string // of its setting
}

// shortestHidden is the length from which a hidden value is searched for in all problems: 8, the least that servers
// demand of a password. A shorter one would be found in ordinary words, so it is removed only where it is quoted.
const shortestHidden = 8

func (d *decoder) hide(text, standIn string, at Position, path string) {
	d.hidden = append(d.hidden, hiddenValue{text, standIn, at, lastKey(path)})
}

// hideContent hides what was read from a file for a setting, and returns it.
func (d *decoder) hideContent(text, file string, at Position, path string) string {
	d.hide(text, "[content of "+file+"]", at, path)
	return text
}

// hostOrAddress matches a domain, a host with a port, a mailbox, and a path such as certs/key.pem.
var hostOrAddress = regexp.MustCompile(`^([a-z0-9._-]+@|([a-z0-9._-]+/)+)?[a-z0-9-]*(\.[a-z0-9-]+)+(:\d+)?$`)

// hideVariable hides the value of an environment variable, since that is how containers get their secrets. It leaves
// those that are plainly none, as the error helps more with them: a short word, a path, a host or a network.
func (d *decoder) hideVariable(name, value string, at Position, path string) {
	if !slices.ContainsFunc(strings.Split(value, ","), func(item string) bool {
		item = strings.TrimSpace(item)
		_, noNetwork := netip.ParsePrefix(item)
		return len(item) >= shortestHidden && item[0] != '/' && noNetwork != nil && !hostOrAddress.MatchString(item)
	}) {
		return
	}
	d.hide(value, "[value of "+name+"]", at, path)
}

var (
	// withPassword matches USER:PASSWORD@HOST, with or without a scheme.
	withPassword = regexp.MustCompile(`^\w+://[^/:]*:.*@|^[\w.@-]+:[^\s/]\S*@`)
	// withPrefix matches what only looks like that, such as a milter's inet:8891@localhost.
	withPrefix = regexp.MustCompile(`(?i)^(mailto|smtp|file|inet6?):[^/]`)
)

// hidePasted hides a value that has a key or a password in it, since parsers quote pieces of it that have lost that
// form. It warns of a private key, which a setting such as a name would accept.
func (d *decoder) hidePasted(text string, at Position, path string) {
	switch {
	case secrets.HasPrivateKey(text):
		if !isForModule(path) {
			d.strayKeys = append(d.strayKeys, Problem{At: at, Warning: true, Text: fmt.Sprintf(
				"%q has a private key in it, but is no secret: logs, pages and mail may show it. Remove the key, and replace it with a new one", lastKey(path))})
		}
	case strings.Contains(text, ":") && strings.Contains(text, "@") && withPassword.MatchString(text) && !withPrefix.MatchString(text):
	default:
		return
	}
	d.hide(text, redacted, at, path)
}

// isForModule reports whether a setting is passed on to somebody else's module, for which it may be a secret.
func isForModule(path string) bool {
	return strings.HasPrefix(path, "modules[") && (strings.Contains(path, "].settings[") || strings.Contains(path, "].command"))
}

// finish returns the problems that the decoder has collected, as they may be shown.
func (d *decoder) finish() Problems {
	if errs, _ := d.problems.Split(); len(errs) == 0 { // else nothing runs with such a key
		d.problems = append(d.problems, d.strayKeys...)
	}
	return d.redact(d.problems)
}

var (
	quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// openedSecret matches the error for a secret in the place of a file's name.
	openedSecret = regexp.MustCompile(`\bopen (?:\[content of (.*?)\]|\[redacted\]|\[value of \w+\]):`)
)

// redact returns problems without keys and secrets.
func (d *decoder) redact(ps Problems) Problems {
	if len(ps) == 0 {
		return ps
	}
	whole, byPosition := d.hiddenReplacer(), map[Position][]hiddenValue{}
	for _, h := range d.hidden {
		byPosition[h.at] = append(byPosition[h.at], h)
	}
	ps = slices.Clone(ps)
	for i := range ps {
		p := &ps[i]
		for _, h := range byPosition[p.At] {
			p.Text = quoted.ReplaceAllStringFunc(p.Text, h.redactPiece)
		}
		p.Text = secrets.Redact(whole.Replace(p.Text))
		p.Text += fileNameMeant(*p)
		if p.At.Line == 0 { // the name of a flag or of a key in JSON is typed too
			p.At.File = secrets.Redact(p.At.File)
		}
	}
	return ps
}

// hiddenReplacer replaces hidden values, and their lines and items, as messages have them: plain, quoted or in
// lower case.
func (d *decoder) hiddenReplacer() *strings.Replacer {
	var pairs [][2]string
	for _, h := range d.hidden {
		pieces := strings.FieldsFunc(h.text, func(r rune) bool { return r == '\n' || r == ',' })
		for _, piece := range append(pieces, h.text) {
			if len(strings.TrimSpace(piece)) < shortestHidden {
				continue
			}
			escaped := strconv.Quote(piece)
			for _, form := range slices.Compact([]string{escaped[1 : len(escaped)-1], piece, strings.TrimSpace(piece), strings.ToLower(piece)}) {
				pairs = append(pairs, [2]string{form, h.standIn})
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b [2]string) int { return cmp.Compare(len(b[0]), len(a[0])) }) // the first that fits is taken
	var all []string
	for _, pair := range pairs {
		all = append(all, pair[:]...)
	}
	return strings.NewReplacer(all...)
}

// redactPiece returns a quoted text, or the stand-in if it is a piece of the value.
func (h hiddenValue) redactPiece(inQuotes string) string {
	piece, err := strconv.Unquote(inQuotes)
	if err != nil || piece == "" || piece == h.key || !strings.Contains(strings.ToLower(h.text), strings.ToLower(piece)) {
		return inQuotes
	}
	return `"` + h.standIn + `"`
}

// fileNameMeant is the part of a message that says what to write if a secret was taken for the name of a file.
func fileNameMeant(p Problem) string {
	const want = "; want the name of a file here, not its content"
	switch found := openedSecret.FindStringSubmatch(p.Text); {
	case found == nil:
		return ""
	case found[1] == "":
		return want
	case strings.HasSuffix(p.At.File, "_FILE"):
		return want + ": leave out _FILE"
	default:
		return fmt.Sprintf("%s: write %q without ${file:…}", want, found[1])
	}
}

// secretName matches the usual names of settings that are secrets.
var secretName = regexp.MustCompile(`(?i)pass|secret|token|key|credential`)

// dumpRedactor returns the function by which Dump removes secrets from the settings that are not of the type Secret.
// What was written in the file and only looks random stays: it is in force as a name, and names may look so.
func (d *decoder) dumpRedactor() func(text, path string) string {
	isSecret := map[string]bool{}
	for _, h := range d.hidden {
		if h.standIn == redacted && len(h.text) >= shortestHidden {
			isSecret[h.text] = true
		}
	}
	return func(text, path string) string {
		_, name, isSetting := strings.Cut(path, "].settings[")
		without := secrets.RedactCredentials(text)
		if isForModule(path) || strings.HasPrefix(d.at(path).File, "environment ") {
			without = secrets.Redact(text)
		}
		if without == text && isSecret[text] || isForModule(path) && isSetting && secretName.MatchString(name) {
			return redacted
		}
		return without
	}
}

package scan

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

// A Format has the flags that choose what is printed.
type Format struct{ JSON, Explain, Quiet bool }

// Print prints the result in the form that the flags choose.
func (r *Result) Print(out io.Writer, c Format) {
	if c.JSON {
		r.json(out)
		return
	}
	fmt.Fprintf(out, "%s: %s\n", OnScreen(r.file), r.scanOutcome.words())
	if c.Quiet {
		return
	}
	for i := range r.others {
		fmt.Fprintf(out, "  but %s for %s\n", r.others[i].words(), addresses(r.others[i].class.paths))
	}
	fmt.Fprintln(out)
	r.printParts(out)
	fmt.Fprintln(out)
	r.printIdentities(out)
	if list := r.mailingList(); list != "" {
		fmt.Fprintf(out, "  through the mailing list %s\n\n", list)
	}
	r.printFindings(out, c.Explain)
	if c.Explain {
		whose := ""
		if len(r.class.paths) > 0 {
			whose = " for " + addresses(r.class.paths)
		}
		if tenant := r.class.tenant(); tenant != "" {
			whose += " (tenant " + OnScreen(tenant) + ")"
		}
		fmt.Fprintf(out, "  thresholds%s: %s\n", whose, thresholdWords(r.thresholds))
	}
	if c.Explain || len(r.Findings) > 0 {
		fmt.Fprintln(out)
	}
}

// words returns the disposition in words.
func (o *scanOutcome) words() string {
	d := &o.disposition
	what := d.Action.String()
	if d.Held {
		what = "hold at its sender"
	}
	if d.Route != nil {
		what += " to " + d.Route.Name
	}
	if d.Mark != "" {
		what += fmt.Sprintf(" with %q in the subject", d.Mark)
	}
	switch {
	case d.Shadow && d.Soft:
		what += ", in shadow mode (would reject, softly: defer)"
	case d.Shadow:
		what += ", in shadow mode (would " + d.Would.String() + ")"
	case d.Soft:
		what += ", in soft mode (would reject)"
	}
	if o.atRCPT {
		what += " at RCPT"
	}
	if d.Rule != "" {
		what += " by " + d.Rule
	}
	what += ", score " + score(d.Score)
	if d.Greylist != "" && !d.Shadow {
		what += "; greylisted if the sender is new"
	}
	return what
}

// addresses returns recipients in clear text: they were on the command line.
func addresses(paths []wire.Path) string {
	var all []string
	for _, p := range paths {
		all = append(all, string(p.AppendTo(nil)))
	}
	return OnScreen(strings.Join(all, ", "))
}

// printFindings prints a line for each finding.
func (r *Result) printFindings(out io.Writer, explain bool) {
	var lines strings.Builder
	w := tabwriter.NewWriter(&lines, 0, 0, 2, ' ', 0)
	for i := range r.Findings {
		f := &r.Findings[i]
		place := ""
		if f.Place != "" {
			place = "in " + f.Place
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", effectWords(&r.effects[i]), f.Rule, OnScreen(place), OnScreen(f.Detail))
	}
	w.Flush()
	told := map[string]bool{}
	i := 0
	for line := range strings.Lines(lines.String()) {
		fmt.Fprintln(out, strings.TrimRight(line, " \n"))
		rule := r.Findings[i].Rule
		i++
		if l := r.lines[i-1]; explain && l.Why != "" && l.Given != l.Counted {
			fmt.Fprintf(out, "    Counts %s instead of %s. %s\n", score(l.Counted), score(l.Given), l.Why)
		}
		if text := r.explanation(rule); explain && !told[rule] && text != "" {
			fmt.Fprintf(out, "    %s\n", text)
		}
		entry := r.entryOf(&r.Findings[i-1])
		if explain && entry == "" {
			entry, _ = banlist.FindEntry(r.banned, rule, r.Findings[i-1].Detail)
		}
		if entry != "" {
			fmt.Fprintf(out, "    The entry is: %s\n", OnScreen(entry))
		}
		told[rule] = true
	}
	for _, l := range r.lines[len(r.Findings):] {
		if explain {
			fmt.Fprintf(out, "  +0.0  %s\n    Counts 0.0 instead of %s. %s\n", l.Rule, score(l.Given), l.Why)
		}
	}
	if rule := catalog.Find(r.disposition.Rule); explain && rule.IsFixed() {
		fmt.Fprintf(out, "  %s\n    %s\n", rule.Name, rule.Definition())
	}
}

// entryOf returns the entry of an allow or block list that a finding is about, or "".
func (o *scanOutcome) entryOf(f *policy.Finding) string {
	if !isListing(f) {
		return ""
	}
	return o.entry
}

// mailingList returns the address of the list that has sent the message, or "".
func (o *scanOutcome) mailingList() string {
	if o.list.IsNull() {
		return ""
	}
	return string(o.list.AppendAddress(nil))
}

// explanation returns the meaning of a rule, or "".
func (r *Result) explanation(rule string) string {
	return cmp.Or(r.rules.FindText(rule), catalog.Find(rule).Definition())
}

// effectWords returns the effect of a finding in words.
func effectWords(e *policy.Effect) string {
	words := ""
	switch {
	case e.Off:
		return "off"
	case e.Forgiven != "":
		return "forgiven (" + e.Forgiven + ")"
	case e.Action == policy.Deliver:
		words = fmt.Sprintf("%+.1f", e.Score)
	case e.Score != 0:
		words = fmt.Sprintf("%s %+.1f", e.Action, e.Score)
	default:
		words = e.Action.String()
	}
	if e.Shadow {
		words = "(" + words + ")"
	}
	return words
}

func thresholdWords(t [3]float64) string {
	var set []string
	for i, name := range []string{"tag", "quarantine", "reject"} {
		if t[i] > 0 {
			set = append(set, name+" from "+score(t[i]))
		}
	}
	if set == nil {
		return "none, the score does nothing"
	}
	return strings.Join(set, ", ")
}

func score(s float64) string { return fmt.Sprintf("%.1f", s) }

// printParts prints a line for each part: path, type, size, names.
func (r *Result) printParts(out io.Writer) {
	var lines strings.Builder
	w := tabwriter.NewWriter(&lines, 0, 0, 2, ' ', 0)
	for i, p := range r.Parts {
		if isBody(p) {
			continue // it is on the line of its message
		}
		path, what, size := p.Path, whatIs(p), ""
		if path == "" {
			path, size = "message", octets(r.octets)
		}
		if i+1 < len(r.Parts) && isBody(r.Parts[i+1]) && r.Parts[i+1].Parent == p {
			if body := whatIs(r.Parts[i+1]); p.Parent == nil {
				what = body
			} else {
				what += ", " + body
			}
		}
		if p.Kind == mime.Leaf {
			size = octets(p.Size)
		}
		fmt.Fprintf(w, "%s%s\t%s\t%s\t%s\n", strings.Repeat("  ", indent(p)), path, OnScreen(what), size, OnScreen(about(p)))
	}
	w.Flush()
	for line := range strings.Lines(lines.String()) {
		fmt.Fprintf(out, "  %s\n", strings.TrimRight(line, " \n"))
	}
}

// isBody reports whether a part is the multipart that a message consists of.
func isBody(p *filter.Part) bool {
	return p.Kind == mime.Multipart && p.Parent != nil && p.Parent.Kind == mime.Message
}

// indent returns the number of parts that contain p, without those for which isBody is true.
func indent(p *filter.Part) (n int) {
	for p = p.Parent; p != nil; p = p.Parent {
		if !isBody(p) {
			n++
		}
	}
	return n
}

// whatIs returns the declared type of a part, and the recognised one if that differs.
func whatIs(p *filter.Part) string {
	var words []string
	words = append(words, p.Declared...)
	for _, t := range p.Types {
		if !slices.ContainsFunc(p.Declared, func(d string) bool { return strings.HasSuffix(d, string(t)) }) {
			words = append(words, string(t))
		}
	}
	switch {
	case len(words) > 0:
		return strings.Join(words, ", ")
	case p.Text:
		return "text"
	case p.Encrypted:
		return "-"
	}
	return "data"
}

// about returns a part's names, and what is unusual about it.
func about(p *filter.Part) string {
	var words []string
	for _, n := range p.Names {
		words = append(words, fmt.Sprintf("%q", n))
	}
	if p.Encrypted {
		words = append(words, "encrypted")
	}
	if p.Doubtful {
		words = append(words, "not every program sees this")
	}
	if p.Made {
		words = append(words, "taken out of it")
	}
	return strings.Join(words, ", ")
}

// octets returns a size in B, kB or MB.
func octets(n int64) string {
	switch {
	case n < 1000:
		return fmt.Sprintf("%d B", n)
	case n < 999_950:
		return fmt.Sprintf("%.1f kB", float64(n)/1e3)
	}
	return fmt.Sprintf("%.1f MB", float64(n)/1e6)
}

// OnScreen replaces characters that could move the cursor.
func OnScreen(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '·'
	}, s)
}

// printIdentities prints a line for each domain that the message claims to come from.
func (r *Result) printIdentities(out io.Writer) {
	if len(r.identities) == 0 {
		return
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, i := range r.identities {
		about := i.Reason
		if i.Policy != "" && i.Result != "pass" {
			about = "asks for " + i.Policy
		}
		if about != "" {
			about = " (" + about + ")"
		}
		fmt.Fprintf(w, "  %s\t%s\t%s%s\n", i.Method, i.Result, cmp.Or(OnScreen(i.Domain), "-"), about)
	}
	w.Flush()
	fmt.Fprintln(out)
}

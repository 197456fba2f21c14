package addrlist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Headings as in table.go.
var (
	furtherHeading = regexp.MustCompile(`alias|proxyaddress|別名|エイリアス|псевдоним|^(source|from|von|quelle|virtual)(e?mail)?(address|adresse)?$|` +
		`^(further|additional|other|alternate|alternative|secondary|weitere|zusätzliche)(e?mail|smtp)?(address(es)?|adressen?|s)?$`)
	mailboxHeading = regexp.MustCompile(`^(mailbox(es)?|postf[aä]ch(er)?|postvak|boîte[a-zà]*|buzón|casella|skrzynka|メールボックス|` +
		`primary(smtp|e?mail)?|primäre(smtp|e?mail)?|haupt|target|destination|goto|(forwards?|delivers?|redirects?|goes)?to|forward(ing)?(smtp)?|ziel|an|nach|weiterleitung(an)?|` +
		`recipients?|empfänger|owner|user|benutzer|account|konto)(e?mail)?(address|adresse)?$`)
	// targetHeading matches those that mention an alias, but stand above its mailbox.
	targetHeading = regexp.MustCompile(`^(is|ist|isan)?alias(ed|es)?(for|of|to|target|destination|goto|mailbox|owner|recipients?|für|von|ziel|de|pour|para|di|per|voor|van|dla)(e?mail|mailbox|user)?(address|adresse)?$`)
	// aliasHeading matches those of furtherHeading with "alias" that leave no doubt.
	aliasHeading = regexp.MustCompile(`^(e?mail|smtp|user)?alias(es|s?e)?(e?mail)?(address(es)?|adressen?|names?)?$`)
	loginHeading = regexp.MustCompile(`^(userprincipalname|upn|benutzerprinzipalname|username|benutzername|login(name)?)$`)
	// ownHeading matches those of mailboxHeading that cannot mean another mailbox than the row's.
	ownHeading = regexp.MustCompile(`^(mailbox|postf|prim|haupt)`)
	// privateHeading matches columns with an address that is not the mailbox's.
	privateHeading = regexp.MustCompile(`home|work|personal|privat|business|contact`)
)

// rankMailbox returns how surely a heading is that of mailboxes, from 0 for not at all to 3.
func rankMailbox(cell string) int {
	switch letters := lettersOf(cell); {
	case mailboxHeading.MatchString(letters), targetHeading.MatchString(letters):
		return 3
	case rankHeading(cell) >= 0:
		return 2
	case loginHeading.MatchString(letters):
		return 1
	}
	return 0
}

func isFurtherHeading(cell string) bool {
	letters := lettersOf(cell)
	return furtherHeading.MatchString(letters) && !targetHeading.MatchString(letters)
}

// isVagueHeading reports whether a heading has other words around "alias", which may turn its meaning round.
func isVagueHeading(cell string) bool {
	letters := lettersOf(cell)
	return strings.Contains(letters, "alias") && !aliasHeading.MatchString(letters)
}

// guessPeople returns the roles of the columns of mailboxes and their further addresses, and "" for the others.
func (r *reader) guessPeople(t *table, heading []string, rows [][]string) []Role {
	roles := make([]Role, t.width)
	hasMailbox := slices.ContainsFunc(heading, func(h string) bool { return rankMailbox(h) == 3 })
	var open []int // columns with addresses, of which no heading says that they are further ones
	for i := range roles {
		name, filled, addresses, own, marked := cellAt(heading, i), false, false, false, false
		for _, row := range rows {
			cell := cellAt(row, i)
			filled, marked = filled || cell != "", marked || strings.Contains(cell, "smtp:") && strings.Contains(cell, "SMTP:")
			var p person
			r.addCell(&p, cell, Further)
			for _, w := range p.further {
				addresses, own = addresses || w.kind == Address, own || w.kind == Address && (r.Owns == nil || r.Owns(w.entry))
			}
		}
		switch letters := lettersOf(name); {
		case marked, (addresses || !filled) && (isFurtherHeading(name) || letters == "emailaddresses" && hasMailbox):
			roles[i] = Further
		case !addresses, remarkHeading.MatchString(letters) && rankMailbox(name) < 3:
		case own:
			open = append(open, i)
		case rankMailbox(name) > 0 && !privateHeading.MatchString(letters), r.For == Aliases:
			open = append(open, i)
		}
	}
	hasFurther := slices.Contains(roles, Further)
	if len(open) == 0 {
		if addresses, _ := countEntries(rows, t.width); !hasFurther {
			roles[slices.Index(addresses, slices.Max(addresses))] = Main
		}
		return roles
	}
	rank := func(i int) int { return rankMailbox(cellAt(heading, i)) }
	main := slices.MaxFunc(open, func(a, b int) int { return rank(a) - rank(b) })
	if r.For == Mailboxes && rank(main) == 3 { // "Owner" or "Forward to" stands beside the mailbox's own address
		if i := slices.IndexFunc(open, func(i int) bool { return rank(i) == 2 }); i >= 0 && !ownHeading.MatchString(lettersOf(heading[main])) {
			main = open[i]
		}
	}
	if r.For == Aliases && !hasFurther && len(open) > 1 {
		if rank(main) < 3 {
			main = open[1]
		}
		alias := open[0]
		if alias == main {
			alias = open[1]
		}
		// "Address, Target" is clear. "Mailbox, Target" is not, nor are words that we do not know.
		roles[alias], t.unsure = Further, rank(main) < 3 || rank(alias) == 3 || len(open) > 2 || alias > main && rank(alias) == 0
	} else if rank(main) == 0 {
		t.unsure = len(open) > 1 || r.For == Aliases && main < slices.Index(roles, Further)
	} else if i := slices.Index(roles, Further); r.For == Aliases && rank(main) < 3 && i >= 0 {
		t.unsure = isVagueHeading(cellAt(heading, i))
	}
	roles[main], t.isLogin = Main, rank(main) == 1
	for _, i := range open {
		if r.For == Mailboxes && i != main && rank(i) == 2 && !privateHeading.MatchString(lettersOf(heading[i])) {
			roles[i] = Further // "E-mail 2"
		}
	}
	return roles
}

// A person has the entries of a row, by the roles of their columns.
type person struct {
	main, further []token
	primary       *token // the one marked "SMTP:" in a cell of further addresses
	notes         []Note
	cause         Cause // why its mail goes elsewhere than only to main
}

// joinedProxies matches what Microsoft 365 puts between the addresses of a mailbox.
var joinedProxies = regexp.MustCompile(`(?i)\+(smtp|sip|spo|x500|x400|eum):`)

// addCell adds the entries of a cell. Exchange marks the mailbox with "SMTP:", and further addresses with "smtp:".
func (r *reader) addCell(p *person, cell string, role Role) {
	add := func(text string, role Role) findings {
		f := examine(text, r.List)
		p.notes = append(p.notes, f.notes...)
		if role == Main {
			p.main = append(p.main, f.entries...)
		} else {
			p.further = append(p.further, f.entries...)
		}
		return f
	}
	hasPrimary := strings.Contains(cell, "SMTP:")
	if r.For < Mailboxes || !hasPrimary && !strings.Contains(cell, "smtp:") {
		if cell != "" {
			add(cell, role)
		}
		if r.For == Aliases && role == Main && strings.ContainsAny(cell, ",;") && !strings.Contains(cell, "<") {
			_, p.cause = SoleTarget(strings.ReplaceAll(cell, ";", ",")) // a target need not be an address
		}
		return
	}
	if strings.Contains(cell, "+") {
		cell = joinedProxies.ReplaceAllString(cell, " $1:")
	}
	for word := range strings.FieldsFuncSeq(cell, func(c rune) bool { return strings.ContainsRune(" \t,;|{}\"", c) }) {
		switch label, address, isLabelled := strings.Cut(word, ":"); {
		case label == "SMTP" && address != "":
			if f := add(address, role); len(f.entries) == 1 {
				p.primary = &f.entries[0]
			}
		case label == "smtp" && address != "" && hasPrimary:
			add(address, Further)
		case label == "smtp" && address != "":
			add(address, role)
		case !isLabelled && strings.Contains(word, "@"):
			add(word, role)
		}
	}
}

// keepPerson adds the entries of a row to the result.
func (r *reader) keepPerson(line string, p person) {
	if len(p.main) == 0 && p.primary != nil {
		p.main = []token{*p.primary}
	}
	hasFault := slices.ContainsFunc(p.notes, func(n Note) bool { return n.Cause.IsFault() })
	refuse := func(cause Cause) {
		if !hasFault {
			r.leave(Note{Text: line, Cause: cause})
		}
	}
	switch {
	case len(p.main)+len(p.further) == 0:
		refuse(NoAddress)
	case len(p.further) > 0 && (len(p.main) > 1 || p.cause != ""):
		r.withhold(p.further...)
		r.leave(Note{Text: line, Cause: cmp.Or(p.cause, TwoMailboxes)})
	case len(p.main) == 0:
		r.withhold(p.further...)
		refuse(Unpaired)
	case r.For == Aliases && len(p.further) == 0:
		r.withhold(p.main...)
		refuse(NoAlias)
	default:
		r.takePerson(line, p)
	}
	for _, n := range p.notes {
		r.leave(n)
	}
}

func (r *reader) takePerson(line string, p person) {
	before := len(r.Taken)
	for _, t := range p.main {
		r.take(t)
	}
	if len(r.Taken) == before || len(p.further) == 0 {
		r.withhold(p.further...)
		return
	}
	mailbox, others := r.Taken[before].Text, 0
	if r.For == Aliases {
		r.Taken = r.Taken[:before]
	}
	for _, t := range p.further {
		if t.entry != mailbox {
			others, before = others+1, len(r.Taken)
			r.take(t)
			if len(r.Taken) > before {
				r.Taken[before].Of = mailbox
			}
		} else if r.For == Aliases {
			r.withhold(t)
		}
	}
	if others == 0 && r.For == Aliases {
		r.leave(Note{Text: line, Cause: Itself})
	}
}

// withhold notes addresses whose mail an entry that is left out sends elsewhere. Of two entries, postalias keeps the
// first, Sendmail the last, and a database both. So no other line may give such an address to a mailbox.
func (r *reader) withhold(addresses ...token) {
	for _, t := range addresses {
		r.withheld[t.entry] = true
	}
}

func (r *reader) leaveWithheld() {
	if r.For < Mailboxes {
		return
	}
	for _, e := range r.Taken { // Sendmail stops at \user, where Sluice would follow the user's own alias
		r.withhold(r.escaped[e.Text]...)
		delete(r.escaped, e.Text)
	}
	r.Sift(func(e Entry) (string, Cause) {
		if e.Of != "" && r.withheld[e.Text] {
			return e.Text + " → " + e.Of, Twice
		}
		return "", ""
	})
}

// arrows are what people write between an alias and its mailbox.
var arrows = strings.NewReplacer("-->", ",", "->", ",", "=>", ",", "→", ",", " - ", ",", " — ", ",")

var wideGap = regexp.MustCompile(`\s*[\t;,|]\s*|\s{2,}`)

// readOrder notes whether a heading has the mailbox before the alias, for lines that are no rows of a table.
// It reports whether the line names both.
func (r *reader) readOrder(line string) bool {
	cells := wideGap.Split(arrows.Replace(line), maxColumns)
	if len(cells) == 1 {
		cells = strings.Fields(line)
		if len(cells) != 2 || strings.HasSuffix(strings.ToLower(cells[1]), "aliases") { // "Mailbox aliases" is a title
			return false
		}
	}
	alias := slices.IndexFunc(cells, isFurtherHeading)
	if alias < 0 {
		return false
	}
	mailbox := slices.IndexFunc(cells, func(cell string) bool { return !isFurtherHeading(cell) && rankMailbox(cell) > 0 })
	if mailbox < 0 {
		return false
	}
	r.mailboxFirst = mailbox < alias
	return true
}

// maxPlaces is how many addresses of a line are shown as columns: 10. Further ones have the role of the last.
const maxPlaces = 10

// typedRow matches Modoboa's row of an alias up to its mailboxes: the type, the alias, and whether it is enabled.
var typedRow = regexp.MustCompile(`(?i)^"?(?:alias|dlist|forward)[" ]*[;,\t]([^;,\t]+)[;,\t][" ]*(true|false)[" ]*[;,\t]`)

// readPair takes the aliases of a line that is no row of a table. The places of its addresses count as columns.
func (r *reader) readPair(line string) {
	pair := line
	if m := typedRow.FindStringSubmatch(line); m != nil && strings.EqualFold(m[2], "false") {
		r.leave(Note{Text: line, Cause: Off})
		return
	} else if m != nil {
		pair = m[1] + "," + line[len(m[0]):]
	}
	roles := []Role{Further, Main}
	if r.mailboxFirst {
		slices.Reverse(roles)
	}
	if len(r.Roles) > 0 && r.RolesAt == 0 {
		roles = r.Roles
	}
	var p person
	if roles[0] == Further && pair == line {
		pair, p.cause = r.joinVirtualEntry(line)
	}
	f := examine(arrows.Replace(pair), "")
	p.notes = f.notes
	if len(f.entries) > 2 && slices.Contains(roles, Unused) { // the person has chosen among them
		p.cause = ""
	}
	isBroken := func(n Note) bool { return n.Cause.IsFault() && strings.Contains(n.Text, "@") }
	if len(f.entries) > 1 && slices.ContainsFunc(f.notes, isBroken) { // the places of the others are uncertain
		p.cause = TwoMailboxes
	}
	for i, t := range f.entries {
		role := roles[min(i, len(roles)-1)]
		if !r.hasTable && i == len(r.Columns) && i < maxPlaces {
			r.Columns = append(r.Columns, Column{Example: shorten(t.text), Role: role, HasEntries: true})
		}
		switch {
		case len(f.entries) == 1, role == Further:
			p.further = append(p.further, t)
		case role == Main:
			p.main = append(p.main, t)
		default:
			p.notes = append(p.notes, Note{Text: t.text, Cause: Beside})
		}
	}
	r.keepPerson(line, p)
}

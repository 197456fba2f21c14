package filter

import (
	"slices"

	"sluice/policy"
	"sluice/stream/mime"
	"sluice/stream/unpack"
)

// A Rule is one rule of a module. Each module has its rules in one table, from which it makes its
// findings, and from which the reference of rules is generated.
type Rule struct {
	Name  string
	Score float64       // added to the message's score
	Force policy.Action // the least that happens to the message; Deliver: nothing
	Class policy.Class  // selects further settings that apply
	Text  string        // what it means, for operators: a sentence
	Local bool          // it follows from the recipients' own settings: see policy.Finding

	// Enhanced and Reply are the status code (RFC 3463) and the text of a refusal. Empty: the
	// usual ones.
	Enhanced, Reply string
}

// Rules are the rules of a module.
type Rules []Rule

// Finding returns a finding about the whole message, of the rule with this name. It panics if there
// is no such rule.
func (all Rules) Finding(name, detail string) policy.Finding {
	for i := range all {
		if all[i].Name == name {
			f := all[i].Finding(nil)
			f.Detail = detail
			return f
		}
	}
	panic("no such rule: " + name)
}

// Finding returns a finding of the rule about a part, or about the whole message if p is nil.
func (r *Rule) Finding(p *Part) policy.Finding {
	f := policy.Finding{Rule: r.Name, Score: r.Score, Force: r.Force, Class: r.Class, Enhanced: r.Enhanced, Text: r.Reply, Local: r.Local}
	if p != nil {
		f.Place, f.File = p.Path, p.File()
	}
	return f
}

// ruleSubmitted is the rule for messages to which modules submit more content than is accepted.
const ruleSubmitted = "limit.submitted"

// maxTold is the largest number of findings of one rule for one message: 20, enough to find the
// places by the log. Only one of these findings has a score: a message with a hundred broken
// parts is not a hundred times as bad.
const maxTold = 20

// maxToldAll is the number of a message's findings after which only new rules are reported: 500.
// A thoroughly broken message must stay below maxFindings, or it would be deferred for ever.
const maxToldAll = 500

// ContentRules are the rules of Content, about how a message is put together. Defects that good
// mail often has score nothing.
var ContentRules = Rules{
	// Structure. Mail that programs read differently is scored, as good mail rarely is.
	{Name: mime.RuleHeaderEnd, Score: 2, Class: policy.Ambiguous, Text: "Mail clients may disagree about where the header ends."},
	{Name: mime.RuleField, Score: 0.5, Text: "A header line is not a field, or the name of a field contains spaces or control characters."},
	{Name: mime.RuleDuplicate, Score: 2, Class: policy.Ambiguous, Text: "Content-Type or another field that describes the content appears twice."},
	{Name: mime.RuleParam, Score: 2, Class: policy.Ambiguous, Text: "A parameter of a header field is malformed or has several values."},
	{Name: mime.RuleBoundary, Score: 1.5, Class: policy.Ambiguous, Text: "Mail clients may disagree about where a part begins or ends."},
	{Name: mime.RuleNoBoundary, Score: 1.5, Class: policy.Ambiguous, Text: "A multipart has no boundary, or its boundary never appears."},
	{Name: mime.RuleOutside, Score: 1, Text: "A multipart has header fields before its first part or after its last."},
	{Name: mime.RuleEncoding, Score: 2, Class: policy.Ambiguous, Text: "A transfer encoding is unknown, or not allowed for the type of the part."},
	{Name: mime.RuleType, Score: 0.5, Text: "A media type is malformed."},
	{Name: mime.RuleViews, Score: 4, Class: policy.OverLimit, Text: "Mail clients may read the message in so many ways that not all were checked."},
	{Name: mime.RuleBase64, Score: 0.5, Class: policy.Ambiguous, Text: "Content in base64 has invalid characters or wrong padding."},
	{Name: mime.RuleQP, Text: "Content in quoted-printable has invalid escapes."},
	{Name: mime.RuleUU, Text: "The text contains a uuencoded file."},
	{Name: mime.RuleYEnc, Text: "The text contains a file in yEnc."},
	{Name: mime.RuleBinHex, Text: "The text contains a file in BinHex."},
	{Name: mime.RuleCharset, Score: 0.5, Class: policy.Ambiguous, Text: "A charset is unknown, or does not match the text."},
	{Name: mime.RuleWord, Score: 0.3, Text: "An encoded word in a header field is malformed."},
	{Name: mime.RuleTNEF, Score: 0.5, Class: policy.Ambiguous, Text: "A TNEF attachment is damaged."},
	{Name: mime.RuleSMIME, Score: 0.5, Text: "An S/MIME part is damaged."},
	{Name: mime.RulePartial, Force: policy.Reject, Text: "The message is only one piece of a split message, which cannot be scanned as a whole."},
	{Name: mime.RuleExternal, Score: 1, Text: "A part has no content of its own, only the address of content elsewhere."},
	{Name: mime.RuleEncrypted, Text: "The message is encrypted (S/MIME, PGP)."},
	{Name: mime.RuleFrom, Score: 1, Text: "From has several addresses, or none."},
	{Name: mime.RuleHeader, Score: 3, Class: policy.Ambiguous, Text: "A header is too large to be read completely."},
	{Name: mime.RuleParts, Score: 3, Class: policy.OverLimit, Text: "The message has too many parts to be read completely."},
	{Name: ruleSubmitted, Score: 3, Class: policy.OverLimit, Text: "Scripts and links contain too many files to scan them all."},

	// Containers.
	{Name: unpack.RuleBomb, Force: policy.Reject, Text: "An archive becomes extremely large when it is unpacked."},
	{Name: unpack.RuleBroken, Score: 0.5, Text: "An archive or document is damaged. What follows the damage was not read."},
	{Name: unpack.RuleUnread, Force: policy.Reject, Text: "An archive or document is damaged and was not scanned, but other programs may be able to open it."},
	{Name: unpack.RuleSplit, Force: policy.Reject, Text: "A file is one volume of a split archive, which cannot be scanned as a whole."},
	{Name: unpack.RuleMismatch, Score: 2, Class: policy.Ambiguous, Text: "The headers in a zip file contradict its directory."},
	{Name: unpack.RuleMethod, Force: policy.Reject, Text: "A member of an archive is compressed with an unsupported method."},
	{Name: unpack.RuleUnsupported, Force: policy.Reject, Text: "An archive or document cannot be opened, because of its format or its size."},
	{Name: unpack.RuleDictionary, Force: policy.Reject, Text: "A member of an archive needs more memory for unpacking than is allowed."},
	{Name: unpack.RuleOutput, Class: policy.OverLimit, Text: "The unpacked content is too large to be read completely."},
	{Name: unpack.RuleDepth, Class: policy.OverLimit, Text: "Messages, archives or documents are nested too deeply to be read completely."},
	{Name: unpack.RuleEntries, Class: policy.OverLimit, Text: "Archives have too many members to be read completely."},
	{Name: unpack.RuleTime, Force: policy.Defer, Text: "Unpacking took too long."},
	{Name: unpack.RuleMemory, Force: policy.Defer, Text: "There was no memory left for unpacking."},
	{Name: unpack.RuleName, Score: 1, Text: "The name of a member of an archive is too long to be read completely."},
	{Name: unpack.RuleEncrypted, Force: policy.Tag, Text: "A member of an archive is encrypted."},
	{Name: unpack.RuleHiddenNames, Force: policy.Reject, Text: "An archive is encrypted, including the names of its members."},
	{Name: unpack.RuleEncryptedDoc, Force: policy.Tag, Text: "A document is encrypted."},
	{Name: unpack.RulePolyglot, Score: 2, Text: "A file is of several types at once."},
	{Name: unpack.RuleOverlay, Score: 1, Text: "A file has more data after its end."},
	{Name: unpack.RuleKind, Text: "A file has the older format of Office documents (OLE2). The detail says which kind it is."},

	// Documents.
	{Name: unpack.RuleMacro, Score: 2, Text: "An Office document has macros."},
	{Name: unpack.RuleAutoRun, Force: policy.Reject, Text: "An Office document has macros that run by themselves."},
	{Name: unpack.RuleMacroCalls, Score: 2, Text: "An Office document has macros that can start programs or download files."},
	{Name: unpack.RuleExternal, Score: 2, Text: "An Office document loads external content."},
	{Name: unpack.RuleDDE, Score: 3, Text: "An Office document starts another program (DDE)."},
	{Name: unpack.RuleObject, Score: 1.5, Text: "A document contains an embedded object."},
	{Name: unpack.RulePDFScript, Score: 2, Text: "A PDF contains a script."},
	{Name: unpack.RulePDFLaunch, Force: policy.Reject, Text: "A PDF starts a program."},
	{Name: unpack.RulePDFFile, Text: "A PDF contains an embedded file."},
	{Name: unpack.RulePDFAction, Text: "A PDF performs an action when it is opened."},
	{Name: unpack.RulePDFForm, Text: "A PDF contains an XFA form."},
	{Name: unpack.RuleShortcut, Score: 1, Text: "A shortcut opens a program, a file or an address."},
}

var contentRuleByName = func() map[string]*Rule {
	m := make(map[string]*Rule, len(ContentRules))
	for i := range ContentRules {
		m[ContentRules[i].Name] = &ContentRules[i]
	}
	return m
}()

// defect publishes a finding for a defect.
func (b *body) defect(d mime.Defect, place string) {
	class := policy.Plain
	switch {
	case d.Class == mime.Exhausted:
		class = policy.OverLimit
	case d.Class == mime.Ambiguous:
		class = policy.Ambiguous
	}
	b.note(d.Rule, d.Detail, place, d.Class == mime.Low, class)
}

// noted publishes a finding for a reader's note.
func (b *body) noted(n unpack.Note, place string) {
	if n.Class == unpack.Failed {
		b.channel.fail(panicked) // nobody has seen the container's content
		return
	}
	class := policy.Plain
	switch n.Class {
	case unpack.Ambiguous:
		class = policy.Ambiguous
	case unpack.Exhausted:
		class = policy.OverLimit
	}
	b.note(n.Rule, n.Detail, place, n.Class == unpack.Low, class)
}

// exceeded publishes a finding for a limit of ours that was reached.
func (b *body) exceeded(rule, detail, place string) {
	b.note(rule, detail, place, false, policy.OverLimit)
}

func (b *body) note(rule, detail, place string, slight bool, class policy.Class) {
	times, scored := 0, slight
	for _, t := range b.told {
		if t.rule == rule {
			times++
			scored = scored || t.scored
		}
	}
	if times >= maxTold || times > 0 && len(b.told) >= maxToldAll {
		return
	}
	b.told = append(b.told, report{rule, !slight})
	f := policy.Finding{Rule: rule, Detail: detail, Place: place, File: b.fileAt(place), Class: class}
	if r := contentRuleByName[rule]; r != nil {
		if f.Force = r.Force; r.Force != policy.Deliver {
			f.Class = policy.Plain // the rule says by itself what is done
		}
		if !scored {
			f.Score = r.Score
		}
	}
	b.channel.Publish(f)
}

// fileAt returns the file name of the open part at a place, or "".
func (b *body) fileAt(place string) policy.FileName {
	for _, pc := range slices.Backward(b.pieces) {
		if pc.part.Path == place {
			return pc.part.File()
		}
	}
	return ""
}

// A report is one finding that was published for a rule.
type report struct {
	rule   string
	scored bool
}

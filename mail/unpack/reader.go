package unpack

// A Reader unpacks one container. Write the container's bytes to it, in order and
// in pieces of any size, and close it once, even if the message was cut short. It
// does not keep the slices. Neither method returns an error or waits for a network.
type Reader interface {
	Write(b []byte)
	// Close ends the container. Pass false if the container's end never
	// arrived: then nothing more is reported.
	Close(complete bool)
}

// A Sink receives what a Reader finds, on the goroutine that calls Write and
// Close. Members do not nest: each is closed before the next is opened. Slices
// are valid only during the call.
type Sink interface {
	Open(m *Member)
	Data(m *Member, b []byte)
	Close(m *Member)
	// Note reports a fact about the container.
	Note(n Note)
	// Link reports an address that the container refers to.
	Link(url []byte)
}

// A Member is one piece of content in a container.
type Member struct {
	Index     int      // in the order of Open, from 0
	Names     []string // each name it is known by, as UTF-8 where possible, with its path; may be empty
	Types     []string // each media type declared for it, in lower case; usually none
	Size      int64    // bytes as declared; -1: not declared
	Encrypted bool     // no Data follows: the content is encrypted, or packed in an unsupported way
	Text      bool     // text that the reader extracted, such as a macro's source, not a file
	Piece     bool     // part of a document: only the document's program reads it, from the start
	Rare      bool     // packed in a way that few programs can unpack
}

// A Note is a fact about a container or a file.
type Note struct {
	Rule   string // one of the rules below, such as "zip.mismatch"
	Class  Class
	Detail string // a fixed word or a number; never text from the message
}

// A Class says how serious a Note is, or why content was not read.
type Class uint8

const (
	Low         Class = iota // recorded
	Middle                   // scored
	Ambiguous                // programs may see different content
	Exhausted                // the same content would exhaust a budget again
	Strained                 // other messages hold the memory, or the time is up
	Unsupported              // the content was not read
	Failed                   // an error in Sluice: the content is unknown
)

// Rules: the names of Notes in configuration and logs.
const (
	RuleBomb          = "archive.bomb"
	RuleBroken        = "archive.broken" // damaged or cut short: the rest was not read
	RuleUnread        = "archive.unread" // damaged, but other programs may read more of it
	RuleSplit         = "archive.split"
	RuleMismatch      = "zip.mismatch"
	RuleMethod        = "unpack.method"
	RuleUnsupported   = "unpack.unsupported"
	RuleOutput        = "limit.output"
	RuleDepth         = "limit.depth"
	RuleEntries       = "limit.entries"
	RuleTime          = "limit.time"
	RuleMemory        = "limit.memory"
	RuleDictionary    = "limit.dictionary"
	RuleName          = "limit.name"
	RuleEncrypted     = "encrypted.archive"
	RuleHiddenNames   = "encrypted.names" // not even the names of the members can be read
	RuleEncryptedDoc  = "encrypted.document"
	RuleEncryptedMail = "encrypted.mail" // OpenPGP in a file; package mime has the same rule
	RulePolyglot      = "type.polyglot"
	RuleKind          = "type.kind"    // the Detail is the kind of a compound file or document
	RuleOverlay       = "type.overlay" // bytes after the end of the format
	RuleMacro         = "office.macro"
	RuleAutoRun       = "office.autorun" // a macro that runs by itself, and can do harm
	RuleMacroCalls    = "office.calls"   // a macro that uses other programs or the system
	RuleExternal      = "office.external"
	RuleDDE           = "office.dde"
	RuleObject        = "office.object"
	RuleShortcut      = "shortcut.target" // what a shortcut starts
	RulePDFScript     = "pdf.script"
	RulePDFLaunch     = "pdf.launch"
	RulePDFFile       = "pdf.file"
	RulePDFAction     = "pdf.action" // something happens when a page or the document is opened
	RulePDFForm       = "pdf.form"   // an XFA form

	ruleEvent   = "office.event" // a macro that runs by itself, and stays within its document
	rulePDFLink = "pdf.link"     // a link that opens another document
)

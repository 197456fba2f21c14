package mime

import "slices"

// A Sink receives what a Parser finds. The Parser calls it from within Write and Close, in this
// order for each part: Open, every Field, Data, Close. Parts nest: one is closed after all parts
// inside it. If there are several readings, parts of different readings can be open at the same
// time.
//
// The first part is the message itself, the only one without Parent. A message inside another one
// has the fields of its part first, then those of its own header. A leaf may have parts inside it,
// too: files in TNEF, in uuencode or yEnc, the mail or file in an opaque signature. They come between its
// Data.
//
// A Sink may keep Parts after the call. Slices are valid only during the call.
type Sink interface {
	// Open begins a part. Everything but its content is known.
	Open(p *Part)
	// Field is called for each header field of p, in order.
	Field(p *Part, f Field)
	// Data receives decoded content of a leaf. Multiparts have none, and messages only if they
	// could not be parsed.
	Data(p *Part, b []byte)
	Close(p *Part)
	// Defect reports something wrong with p. It may come before p's Open.
	Defect(p *Part, d Defect)
}

// A Kind says what a Part contains.
type Kind uint8

const (
	Leaf      Kind = iota // content
	Multipart             // holds parts
	Message               // holds a header and one part: message/rfc822 and the message itself
)

// A Part is one node of a message's tree.
type Part struct {
	Parent *Part // nil: the whole message
	// Path is the part's place: "" for the message, else "1.2" as in RFC 9051 section 6.4.5, where
	// a multipart that is the whole body of a message has the message's own path. Text before the
	// first part is "0", after the last one "end", and what was not parsed "rest". In a further
	// reading, "~" and its View follow the place where it differs.
	Path string
	Kind Kind
	View int // 0: the reading that most programs share

	Type     string   // media type, lower case: "text/plain"
	Types    []string // every media type it was given, if they differ; else nil
	Charset  string   // as declared, lower case; empty: none
	Charsets []string // every charset it was given, if they differ; else nil
	Encoding string   // transfer encoding as decoded, lower case: "base64"; "" identity
	Names    []string // each candidate file name, decoded to UTF-8, as given
	Attached bool     // Content-Disposition: attachment
	// Links are the addresses of a message/external-body, whose content is elsewhere.
	Links []string

	// Doubtful is set if some programs decode other octets than these: in a further
	// reading, or with a defective encoding. It is final only when Close is called.
	Doubtful bool
}

// A Field is one header field as it is in the message.
type Field struct {
	Name  []byte // as written, without the colon and blanks before it
	Value []byte // what follows the colon, with folding, but without the final line end
}

// A Class says how serious a Defect is: how differently programs may read the message.
type Class uint8

const (
	Low       Class = iota // seen in good mail; recorded
	Middle                 // scored
	Ambiguous              // programs may see different content
	Exhausted              // a limit was reached, and something was not inspected
)

// A Defect is something wrong with a message, or unusual.
type Defect struct {
	Rule   string // one of the rules in rules.go: "mime.duplicate"
	Class  Class
	Detail string // a fixed word or a number; never input
}

// noted returns list with d added, unless list has it already.
func noted(list []Defect, d Defect) []Defect {
	if slices.Contains(list, d) {
		return list
	}
	return append(list, d)
}

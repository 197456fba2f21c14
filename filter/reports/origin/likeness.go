package origin

import (
	"math"
	"slices"

	"sluice/fingerprint"
)

// A Likeness says what two messages have in common. Calls have it as JSON.
type Likeness struct {
	Text   bool   `json:"text,omitempty"`
	File   bool   `json:"file,omitempty"`
	Link   bool   `json:"link,omitempty"`
	Change Change `json:"change,omitempty"`
	// SameParts means that all files and links are the same.
	SameParts bool `json:"same_parts,omitempty"`
}

// IsCopy reports whether one message is a copy of the other. A link alone makes none: good mail has those of spam too.
func (l Likeness) IsCopy() bool { return l.Text || l.File }

// A Change says how much two messages differ.
type Change uint8

const (
	// Passage means that one says what the other does not. They may share only a footer.
	Passage Change = iota
	// Words means that they differ in names, or in a few words.
	Words
	// Greeting means that no more than a name differs. Sketches do not have numbers and addresses.
	Greeting
)

// What the binary form of a sketch has of a text. There is one hash for each group of three words.
const (
	keptHashes    = 48         // the first ones and the smallest
	openingHashes = 6          // the first ones; it does not say which they are
	excerptMark   = ^uint32(0) // follows the hashes of a text whose sender's template is left out
)

const (
	// leastShared is the least number of hashes that copies have in common: 8. It must also be half of one's.
	leastShared = 8
	// leastTelling is the number of hashes from which a text tells a message without its files and links: 20.
	// Scanners and phones send the same few words with every file.
	leastTelling = 20
	// A title and a name change greetingHashes in a greeting, 4, and wordsHashes if the name comes twice more, 11.
	greetingHashes = 4
	wordsHashes    = 11
)

// A parsed has the sketches of an origin.
type parsed struct {
	whole *fingerprint.Sketch
	own   *fingerprint.Sketch // without the template and common passages; nil: nothing is known to be one
}

func (o *Origin) parse() (p parsed, ok bool) {
	s, err := fingerprint.ParseSketch(o.Sketch)
	if err != nil {
		return p, false
	}
	if whole, err := fingerprint.ParseSketch(o.Whole); err == nil {
		return parsed{whole, s}, true
	}
	if sampleOf(s).isExcerpt { // that of a report, or stored up to 0.7.0
		return parsed{s, s}, true
	}
	return parsed{whole: s}, true
}

// IsComparable reports whether a message has enough text, or a file, by which to find its copies.
func (o *Origin) IsComparable() bool {
	p, ok := o.parse()
	return ok && compare(p, p).IsCopy()
}

// compare returns the likeness of two messages.
func compare(a, b parsed) Likeness {
	switch {
	case a.own == nil || b.own == nil:
		return compareSketches(a.whole, b.whole, leastShared)
	case a.whole == a.own || b.whole == b.own: // nothing else is known of one
		return compareSketches(a.own, b.own, leastShared)
	}
	// In the whole of a long template, the line that matters may have no hash.
	l := compareSketches(a.whole, b.whole, leastShared)
	l.Change = min(l.Change, compareSketches(a.own, b.own, 1).Change)
	return l
}

// compareSketches is compare for one pair of sketches, whose texts must have at least so many hashes in common.
func compareSketches(a, b *fingerprint.Sketch, least int) Likeness {
	x, y := sampleOf(a), sampleOf(b)
	there, back := x.findIn(y), y.findIn(x)
	isExact := a.Exact != [16]byte{} && a.Exact == b.Exact
	l := Likeness{
		Text: isExact || there.shared >= max(least, min(there.lacking, back.lacking)),
		File: overlap(a.Files, b.Files), Link: overlap(a.Links, b.Links), SameParts: slices.Equal(a.Files, b.Files) && slices.Equal(a.Links, b.Links),
	}
	share := float64(min(x.limit, y.limit)) / math.MaxUint32
	isWithin := func(changed int) bool {
		return isExact || there.opening+back.opening <= openingHashes+2*there.sameOpening && // no more than a name
			isExplained(changed, share, there) && isExplained(changed, share, back) && isExplained(changed, share, there, back)
	}
	switch {
	case !l.Text, !isWithin(wordsHashes), len(a.Files) != len(b.Files), len(a.Links) != len(b.Links) && !isExact:
	case !l.SameParts && there.shared < leastTelling:
	case isWithin(greetingHashes):
		l.Change = Greeting
	default:
		l.Change = Words
	}
	return l
}

func overlap[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(one T) bool { return slices.Contains(b, one) })
}

// A sample has all hashes of a text up to a limit, and those of its first words, ascending.
type sample struct {
	hashes    []uint32
	limit     uint32
	isExcerpt bool // the sender's template is left out, with its files and links
}

func sampleOf(s *fingerprint.Sketch) sample {
	out := sample{hashes: s.Text, limit: math.MaxUint32}
	if n := len(s.Text); n > 0 && s.Text[n-1] == excerptMark {
		out.hashes, out.isExcerpt = s.Text[:n-1], true
	}
	if len(s.Text) == keptHashes {
		out.limit = out.hashes[len(out.hashes)-1-openingHashes]
	}
	return out
}

// isOpening reports whether a hash is too large to be in the sample for its size, so that it is of the first words.
func (s sample) isOpening(h uint32) bool { return uint64(h) > uint64(s.limit)*3/2 }

// A finding counts the hashes of one sample by whether another text has them.
type finding struct {
	shared, lacking      int // certainly
	sampled              int // those of lacking that are within both limits
	opening, sameOpening int // of the first words: lacking and shared. One line above a long footer may have no others
}

func (s sample) findIn(other sample) (f finding) {
	for _, h := range s.hashes {
		_, has := slices.BinarySearch(other.hashes, h)
		switch {
		case has && s.isOpening(h):
			f.shared, f.sameOpening = f.shared+1, f.sameOpening+1
		case has:
			f.shared++
		case h <= min(s.limit, other.limit):
			f.lacking, f.sampled = f.lacking+1, f.sampled+1
		case s.isOpening(h):
			f.opening++
		case h <= other.limit:
			f.lacking++
		}
	}
	return f
}

// isExplained reports whether about so many changed hashes in each of some texts explain what they lack of each other.
// Their samples have this share of all hashes.
func isExplained(changed int, share float64, all ...finding) bool {
	sampled, expected := 0, 0.0
	for _, f := range all {
		sampled, expected = sampled+f.sampled, expected+float64(max(changed-f.opening, 1))*share
	}
	return float64(sampled) <= expected+2*math.Sqrt(expected*(1-share))+0.5 // two standard deviations, rounded
}

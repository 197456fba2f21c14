package unpack

import (
	"bytes"
	"cmp"
	"slices"
)

// A pdfDict has those entries of a dictionary that are kept.
type pdfDict struct {
	kind    string
	filters []pdfFilter
	parms   []pdfParms // of the filters
	own     pdfParms   // the decode parameters in this dictionary itself
	length  int        // -1: missing, or a reference
	first   int        // of an object stream: offset of its first object
	f, uf   pdfValue
	files   []int // objects in /EF
	id      []byte
	launch  bool // it is an action that opens targets
	targets []pdfTarget
}

// A pdfFilter is one of a stream's filters: its name, or the number of an
// object that has one name or an array of them.
type pdfFilter struct {
	name string
	ref  int // 0: it has a name
}

// pdfParms are the decode parameters that matter.
type pdfParms struct {
	predictor, colors, bits, columns int
	early                            int // EarlyChange of LZW
}

// A pdfObject is an object being read.
type pdfObject struct {
	p        *pdf
	lex      pdfLexer
	limit    int // offset at which reading stops
	num, gen int
	packed   bool // it is in an object stream
	depth    int  // dictionaries and arrays that are open
	deep     int  // open ones that are nested too deeply to be read
	stream   bool // it ended where the data of a stream begins
	ended    bool
	afterS   bool // the last token was /S, which has the type of an action
}

// object reads one object at an offset of b, which is the file or an object
// stream. In an object stream, an object is a single value.
func (p *pdf) object(b []byte, at, num, gen int, packed bool) {
	o := pdfObject{p: p, lex: pdfLexer{b: b, at: at}, limit: at + p.work, num: num, gen: gen, packed: packed}
	var top *pdfDict
	for {
		t := o.next()
		switch t.kind {
		case pdfDictOpen:
			d := o.dict()
			p.launches.define(num, d.targets)
			top = &d
			if num == 0 && !packed || d.kind == "XRef" {
				p.addID(d.id)
			}
		case pdfString, pdfHex:
			if len(p.strings) < pdfKept && p.room() {
				p.strings[num] = o.value(t)
			}
		case pdfName, pdfArrayOpen: // a name, or an array of names: may be filters
			var d pdfDict
			o.take(&d, "Filter", t)
			p.nameObject(num, d.filters)
		}
		if t.kind == pdfEnd || packed {
			break
		}
	}
	if o.stream && top != nil {
		p.stream(*top, o.lex.at, num, gen)
	}
	p.work -= o.lex.at - at + 1
}

// next returns the next token, pdfEnd at the end of the object.
func (o *pdfObject) next() pdfToken {
	for !o.ended && o.lex.at < o.limit {
		t := o.lex.next()
		switch t.kind {
		case pdfDictOpen, pdfArrayOpen:
			if o.depth >= pdfDepth {
				o.deep++
				continue
			}
		case pdfDictClose, pdfArrayClose:
			if o.deep > 0 {
				o.deep--
				continue
			}
		case pdfName:
			o.p.noteName(t.text)
			if string(t.text) == "Launch" && (o.afterS || o.depth == 0) { // /S can refer to an object that is only a name
				o.p.launches.count++
			}
		case pdfWord:
			word := string(t.text)
			o.stream = word == "stream" && o.num > 0 && !o.packed
			o.ended = o.stream || word == "endobj" || word == "obj"
			if o.ended {
				return pdfToken{}
			}
		}
		o.afterS = t.kind == pdfName && string(t.text) == "S" || o.afterS && t.kind == pdfWord // some readers skip junk
		return t
	}
	return pdfToken{}
}

// dict reads a dictionary after its opening brackets.
func (o *pdfObject) dict() pdfDict {
	d := pdfDict{length: -1, own: pdfParms{colors: 1, bits: 8, columns: 1, early: 1}}
	o.depth++
	for key, valued := "-", true; ; {
		t := o.next()
		switch {
		case t.kind == pdfEnd, t.kind == pdfDictClose, t.kind == pdfArrayClose:
			o.depth--
			if len(d.files) > 0 && len(o.p.files) < pdfKept && o.p.room() {
				o.p.files = append(o.p.files, pdfFile{objects: d.files, names: [2]pdfValue{d.uf, d.f}})
			}
			if len(d.files) > 0 || t.kind != pdfDictClose && len(d.targets) > 0 {
				o.p.addTarget(&d, pdfTarget{}) // it may not be what its name says
			}
			if d.launch {
				o.p.launches.addAction(d.targets)
				d.targets = d.targets[:min(len(d.targets), 1)] // or each action around this one would keep a copy of all
			}
			return d
		case t.kind == pdfName && valued:
			key, valued = cmp.Or(pdfKeys[string(t.text)], "-"), false
		default:
			d.launch = d.launch || key == "S" && t.kind == pdfName && string(t.text) == "Launch"
			o.take(&d, key, t)
			valued = true
		}
	}
}

// take reads the value of a key to its end and stores it in d or o.p. Each
// element of an array is stored like a single value.
func (o *pdfObject) take(d *pdfDict, key string, t pdfToken) {
	switch {
	case t.kind == pdfArrayOpen, t.kind == pdfDictOpen && key == "EF":
		o.depth++
		for t = o.next(); t.kind != pdfEnd && t.kind != pdfDictClose && t.kind != pdfArrayClose; t = o.next() {
			o.take(d, key, t)
		}
		o.depth--
	case t.kind == pdfDictOpen:
		if key == "Encrypt" && !o.packed {
			o.p.encryptAt = o.lex.at
		}
		if in := o.dict(); (key == "DecodeParms" || key == "DP") && len(d.parms) < pdfFilters {
			d.parms = append(d.parms, in.own)
		} else if namesFile(key) {
			d.targets = append(d.targets, in.targets...)
		}
	case t.kind == pdfName && key == "Type":
		d.kind = string(t.text)
	case t.kind == pdfName && key == "Filter":
		d.filter(pdfFilter{name: string(t.text)})
	case t.kind == pdfString, t.kind == pdfHex:
		o.text(d, key, t)
	case t.kind == pdfNumber && key != "-":
		after := o.lex // it must not pass the object's end, since pdf.work would not count that
		if after.next().kind == pdfNumber && after.next().is(pdfWord, "R") {
			o.lex = after
			o.p.reference(d, key, t.n)
		} else {
			d.integer(key, t.n)
		}
	}
}

// value returns a string as a pdfValue. If it is from an object stream, it is
// copied, since the stream is freed.
func (o *pdfObject) value(t pdfToken) pdfValue {
	if o.packed {
		o.p.copied += len(t.text)
		if o.p.copied > pdfStrings {
			t.text = nil
		}
		t.text = bytes.Clone(t.text)
	}
	return pdfValue{token: t, num: o.num, gen: o.gen, plain: o.packed}
}

// addID keeps the identifier of the file in a trailer. Each revision of the
// file has a trailer. Encryption uses the identifier in the first one, which
// may be anywhere in the file.
func (p *pdf) addID(id []byte) {
	if id != nil && len(p.ids) < pdfIDs && !slices.ContainsFunc(p.ids, func(known []byte) bool { return bytes.Equal(known, id) }) {
		p.ids = append(p.ids, id)
	}
}

// noteName notes what a name such as /JS says about the file, wherever it is.
func (p *pdf) noteName(name []byte) {
	switch string(name) {
	case "JS": // QUIRK: Google's exports have an empty list named /JavaScript
		p.out.note(RulePDFScript, Middle, "")
	case "OpenAction", "AA":
		p.out.note(RulePDFAction, Low, "")
	case "EmbeddedFile", "EmbeddedFiles":
		p.out.note(RulePDFFile, Low, "")
	case "XFA":
		p.out.note(RulePDFForm, Low, "")
	case "Encrypt":
		p.encrypt = true
	}
}

// pdfKeys has the keys that matter, so that they are not allocated each time.
var pdfKeys = func() map[string]string {
	m := make(map[string]string)
	for _, key := range []string{"Type", "Filter", "F", "UF", "EF", "Length", "First", "URI", "JS", "XFA", "ID", "Encrypt",
		"DecodeParms", "DP", "Predictor", "Colors", "BitsPerComponent", "Columns", "EarlyChange", "DOS", "Mac", "Unix", "Win", "S"} {
		m[key] = key
	}
	return m
}()

// integer stores the number n as the value of a key.
func (d *pdfDict) integer(key string, n int) {
	switch key {
	case "Length":
		d.length = n
	case "First":
		d.first = n
	case "Predictor":
		d.own.predictor = n
	case "Colors":
		d.own.colors = n
	case "BitsPerComponent":
		d.own.bits = n
	case "Columns":
		d.own.columns = n
	case "EarlyChange":
		d.own.early = n
	}
}

// reference stores a reference to object num as the value of a key.
func (p *pdf) reference(d *pdfDict, key string, num int) {
	if namesFile(key) {
		p.addTarget(d, pdfTarget{ref: num})
	}
	var list *[]int
	switch key {
	case "EF":
		list = &d.files
	case "Filter":
		d.filter(pdfFilter{ref: num})
	case "JS":
		list = &p.refs
	case "XFA":
		list = &p.forms
	case "URI":
		list = &p.uriRefs
	case "Encrypt":
		list = &p.encryptRef
	}
	if list != nil && len(*list) < pdfKept && p.room() {
		*list = append(*list, num)
	}
}

// filter adds a filter to the dictionary of a stream.
func (d *pdfDict) filter(f pdfFilter) {
	if len(d.filters) < pdfFilters {
		d.filters = append(d.filters, f)
	}
}

// nameObject keeps an object that is a name, or an array of names: it may be
// the filters of a stream.
func (p *pdf) nameObject(num int, names []pdfFilter) {
	if num > 0 && len(p.named[num]) < pdfNamings && len(p.named) < pdfKept &&
		slices.ContainsFunc(names, func(f pdfFilter) bool { return f.ref == 0 }) && p.room() {
		p.named[num] = append(p.named[num], names)
	}
}

// filterings returns the possible filters of a stream, the last revision first.
// A filter that is an object of its own may have several revisions, and the
// cross-reference table, which says which one counts, is not read.
func (p *pdf) filterings(filters []pdfFilter) [][]string {
	readings := 1
	for _, f := range filters {
		readings = max(readings, len(p.named[f.ref]))
	}
	var all [][]string
	for back := range readings {
		var names []string
		for _, f := range filters {
			given := []pdfFilter{f} // unknown, if it is a reference
			if revisions := p.named[f.ref]; f.ref != 0 && len(revisions) > 0 {
				given = revisions[max(0, len(revisions)-1-back)]
			}
			for _, one := range given {
				names = append(names, one.name)
			}
		}
		all = append(all, names[:min(len(names), pdfFilters)])
	}
	return all
}

// text stores a string as the value of a key.
func (o *pdfObject) text(d *pdfDict, key string, t pdfToken) {
	var list *[]pdfValue
	switch key {
	case "URI":
		list = &o.p.uris
	case "JS":
		list = &o.p.scripts
	case "UF":
		d.uf = o.value(t)
		o.p.addTarget(d, pdfTarget{name: d.uf})
	case "F", "DOS", "Mac", "Unix":
		d.f = o.value(t)
		o.p.addTarget(d, pdfTarget{name: d.f})
		if bytes.Contains(t.text, []byte("://")) {
			list = &o.p.uris // the target of SubmitForm, or a file on a server
		}
	case "ID":
		if d.id == nil {
			d.id = bytes.Clone(t.decode(64))
		}
	}
	if list != nil && len(*list) < pdfKept && o.p.room() {
		*list = append(*list, o.value(t))
	}
}

// stream keeps a stream. Its data begins after the line with the word stream.
func (p *pdf) stream(d pdfDict, at, num, gen int) {
	if len(p.streams) >= pdfKept {
		p.out.broken("streams")
		return
	}
	if !p.room() {
		return
	}
	if at < len(p.data) && p.data[at] == '\r' {
		at++
	}
	if at < len(p.data) && p.data[at] == '\n' {
		at++
	}
	p.byNum[num] = append(p.byNum[num], len(p.streams))
	p.streams = append(p.streams, pdfStream{num: num, gen: gen, from: at, pdfDict: d})
}

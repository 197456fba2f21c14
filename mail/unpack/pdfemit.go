package unpack

import (
	"bytes"
	"errors"
	"io"
	"slices"
)

// emit emits addresses, scripts and attached files.
func (p *pdf) emit() {
	for _, num := range distinct(p.uriRefs) {
		p.uris = append(p.uris, p.strings[num]) // empty if there is no such string
	}
	for _, v := range p.uris {
		p.out.address(p.decode(v, maxLink+1))
	}
	p.refs = distinct(p.refs)
	for _, num := range p.refs {
		p.scripts = append(p.scripts, p.strings[num])
	}
	for _, v := range p.scripts {
		p.script(p.decode(v, pdfScript))
	}
	done := make(map[int]bool) // streams
	p.streamsAs(p.refs, done, p.script)
	p.streamsAs(p.forms, done, func(b []byte) {
		if bytes.Contains(b, []byte("<script")) {
			p.out.note(RulePDFScript, Middle, "form")
		}
		p.out.add(Member{Names: []string{"form.xml"}, Size: int64(len(b)), Text: true}, b)
	})
	p.attached(done)
}

// distinct removes repeated references, since each would have its string decoded again.
func distinct(objects []int) []int {
	seen := make(map[int]bool)
	return slices.DeleteFunc(objects, func(num int) bool {
		again := seen[num]
		seen[num] = true
		return again
	})
}

// decode returns at most limit bytes of a string, decrypted if it was encrypted.
func (p *pdf) decode(v pdfValue, limit int) []byte {
	b := v.token.decode(limit)
	if p.cipher != nil && !v.plain {
		if plain := p.cipher.open(b, v.num, v.gen, true); len(plain) > 0 {
			return plain
		}
	}
	return b
}

func (p *pdf) script(b []byte) {
	if bytes.HasPrefix(b, []byte("\xFE\xFF")) {
		b = []byte(pdfText(b))
	}
	if len(b) > 0 {
		p.out.add(Member{Names: []string{"script.js"}, Size: int64(len(b)), Text: true}, b)
	}
}

// streamsAs passes the decoded streams of some objects to f, except those that
// are done.
func (p *pdf) streamsAs(objects []int, done map[int]bool, f func([]byte)) {
	for _, num := range objects {
		for _, i := range p.byNum[num] {
			if done[i] || !p.out.alive() {
				break // the streams of one number are done together
			}
			done[i] = true
			b := p.inflate(&p.streams[i], pdfScript)
			f(b)
			p.out.b.free(int64(cap(b)))
		}
	}
}

// attached emits the attached files: streams that a file specification refers
// to, then other streams of type EmbeddedFile.
func (p *pdf) attached(done map[int]bool) {
	for _, f := range p.files {
		var names []string
		for _, v := range f.names {
			names = addName(names, []byte(pdfText(p.decode(v, NameSize+1))))
		}
		for _, num := range f.objects {
			for _, i := range p.byNum[num] {
				if done[i] || !p.out.alive() {
					break // as in streamsAs
				}
				done[i] = true
				p.file(&p.streams[i], names)
			}
		}
	}
	for i := range p.streams {
		if p.streams[i].kind == "EmbeddedFile" && !done[i] {
			p.file(&p.streams[i], nil)
		}
	}
}

// file emits one attached file, once for each way to decode it.
func (p *pdf) file(s *pdfStream, names []string) {
	p.out.note(RulePDFFile, Low, "")
	for _, raw := range p.raw(s) {
		read := false
		for _, filters := range p.filterings(s.filters) {
			n, err := p.content(s, raw, filters, names)
			if errors.Is(err, errStop) {
				return
			}
			if err != nil {
				p.out.broken("file")
			}
			read = read || n > 0 && err == nil && len(s.filters) > 0
		}
		if read {
			return
		}
	}
}

// content emits an attached file as these filters decode it, or undecoded if one of them is
// unknown. It returns the number of bytes emitted, and the error that stopped it, if any.
func (p *pdf) content(s *pdfStream, raw []byte, filters, names []string) (int64, error) {
	var r io.Reader = bytes.NewReader(raw)
	chain, err := pdfDecode(p.out, raw, filters, s.parms)
	if err == nil {
		r = chain
		defer chain.close()
	}
	if errors.Is(err, errStop) || !p.out.open(Member{Names: slices.Clone(names), Size: -1}) {
		return 0, errStop
	}
	defer p.out.close()
	return p.out.copy(r)
}

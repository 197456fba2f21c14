package unpack

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sort"
)

// errPDFFilter is returned for the filters of pictures, which are not decoded.
var errPDFFilter = errors.New("filter of a picture")

// inflate returns the decoded data of a stream, up to the first damage or until it has limit
// bytes or slightly more. The caller must free the capacity of the slice, which is reserved.
func (p *pdf) inflate(s *pdfStream, limit int) []byte {
	for _, raw := range p.raw(s) {
		for _, filters := range p.filterings(s.filters) {
			c, err := pdfDecode(p.out, raw, filters, s.parms)
			if err != nil {
				continue
			}
			h := readHeld(p.out, c, limit)
			c.close()
			if len(h.b) > 0 {
				return h.b
			}
		}
	}
	return nil
}

// raw returns the encoded data of a stream. In an encrypted file it returns two versions,
// first decrypted and then unchanged, since the file may only claim to be encrypted.
func (p *pdf) raw(s *pdfStream) [][]byte {
	exact, far := p.extent(s)
	data := exact
	if len(s.filters) > 0 {
		data = far
	}
	p.claimed += len(data)
	if p.claimed > max(shareFrom, pdfShare*len(p.data)) {
		p.out.b.exhaust(RuleBomb, Exhausted, "overlap")
		p.out.alive()
		return nil
	}
	if p.cipher == nil || s.kind == "XRef" {
		return [][]byte{data}
	}
	if !p.out.reserve(int64(len(exact))) {
		return nil
	}
	p.out.b.free(int64(len(exact))) // at once, for simplicity: there is only one at a time
	return [][]byte{p.cipher.open(exact, s.num, s.gen, false), data}
}

// extent returns the data of a stream in two versions. Exact has the declared
// length if the word endstream follows there, else it ends at the next such
// word. Far ends at the later of both places, for filters that know their end.
func (p *pdf) extent(s *pdfStream) (exact, far []byte) {
	end := len(p.data)
	if i := sort.SearchInts(p.ends, s.from); i < len(p.ends) {
		end = p.ends[i]
	}
	exact = p.data[s.from:max(end, s.from)]
	exact = bytes.TrimSuffix(exact, []byte("\n"))
	exact = bytes.TrimSuffix(exact, []byte("\r"))
	if s.length < 0 || s.length > len(p.data)-s.from {
		return exact, exact
	}
	byLength, rest := p.data[s.from:s.from+s.length], p.data[s.from+s.length:]
	rest = bytes.TrimLeft(rest[:min(len(rest), 16)], "\r\n \t\x00")
	switch {
	case bytes.HasPrefix(rest, []byte("endst")):
		return byLength, byLength
	case len(byLength) > len(exact):
		return exact, byLength
	}
	return exact, exact
}

const (
	// pdfFilters bounds the filters used for a stream: 16. Real files have at most two.
	pdfFilters = 16
	// pdfLZWSize is more than the memory of a pdfLZW with its buffer.
	pdfLZWSize = 40 << 10
	// pdfRow bounds a row of a predictor: 1 MiB. Rows of object streams have a few
	// bytes.
	pdfRow = 1 << 20
	// pdfFilterCost is charged for making a filter: 1 KiB.
	pdfFilterCost = 1 << 10
)

// A pdfChain reads data through the filters of a stream.
type pdfChain struct {
	io.Reader
	decoding
}

// pdfDecode returns a reader that decodes b through the filters. The caller must close it.
func pdfDecode(out *emitter, b []byte, filters []string, parms []pdfParms) (*pdfChain, error) {
	c := &pdfChain{bytes.NewReader(b), decoding{out: out}}
	for i, name := range filters {
		own := pdfParms{early: 1}
		if i < len(parms) {
			own = parms[i]
		}
		if err := c.filter(name, own); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// filter adds a filter to the chain.
func (c *pdfChain) filter(name string, parms pdfParms) error {
	if !c.out.charge(pdfFilterCost) {
		return errStop
	}
	c.Reader = c.out.counted(c.Reader)
	switch name {
	case "FlateDecode", "Fl":
		r, err := c.inflate(c.Reader, true) // PDF readers ignore a wrong header or checksum
		if err != nil {
			return err
		}
		return c.predict(r, parms)
	case "LZWDecode", "LZW":
		if err := c.reserve(pdfLZWSize); err != nil {
			return err
		}
		l := &pdfLZW{r: bufio.NewReader(c.Reader), early: parms.early}
		l.clear()
		return c.predict(&pieces{next: l.next}, parms)
	case "ASCIIHexDecode", "AHx":
		c.Reader = fromHex(bufio.NewReader(c.Reader))
	case "ASCII85Decode", "A85":
		c.Reader = fromASCII85(bufio.NewReader(c.Reader))
	case "RunLengthDecode", "RL":
		c.Reader = fromRuns(bufio.NewReader(c.Reader))
	case "Crypt":
	default:
		return errPDFFilter
	}
	return nil
}

// predict makes r the end of the chain, and adds a predictor if parms ask for one.
func (c *pdfChain) predict(r io.Reader, parms pdfParms) error {
	c.Reader = r
	if parms.predictor < 2 || parms.colors < 1 || parms.colors > 64 || parms.bits < 1 || parms.bits > 32 ||
		parms.columns < 1 || parms.columns > pdfRow {
		return nil
	}
	bits := parms.colors * parms.bits
	row := (bits*parms.columns + 7) / 8
	if row > pdfRow {
		return nil
	}
	if !c.out.charge(row) { // it is made and decoded whole, however little of it is used
		return errStop
	}
	p := &pdfPredictor{r: r, png: parms.predictor >= 10, before: make([]byte, row), row: make([]byte, row+1), pixel: max(1, bits/8)}
	c.Reader = &pieces{next: p.next}
	return c.reserve(2 * int64(row))
}

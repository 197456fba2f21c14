package antivirus

import (
	"bytes"
	"hash/maphash"
	"io"
	"net/http/httputil"
	"net/textproto"
	"strconv"
	"strings"
	"sync/atomic"
)

const (
	// maxAnswer bounds the ICAP and HTTP headers of an answer together, in octets: 32 KiB.
	maxAnswer = 32 << 10
	// maxDrain is the most that is read of a page that we do not need, so that the connection can
	// be used again: 64 KiB.
	maxDrain = 64 << 10
)

// An answer is an ICAP response up to its body.
type answer struct {
	code   int
	fields textproto.MIMEHeader
	page   int                  // the code of the HTTP answer in it; 0: there is none
	http   textproto.MIMEHeader // the fields of the HTTP answer
	body   bool                 // a body follows
	known  bool                 // it is known where the response ends
	sum    *uint64              // the hash of the body, if readContent has read all of it
}

// contentSeed is for the hashes by which sent and returned content are compared.
var contentSeed = maphash.MakeSeed()

// field returns the value of an ICAP header field without quotes, or "" if there is none.
func (a *answer) field(name string) string { return strings.Trim(a.fields.Get(name), `"`) }

// readAnswer reads an answer up to its body.
func (c *connection) readAnswer() (a *answer, err error) {
	c.room = maxAnswer
	r := textproto.NewReader(c.in)
	a = new(answer)
	if a.code, a.fields, err = readHeader(r, "ICAP/1."); err != nil {
		return nil, err
	}
	parts := a.fields.Get("Encapsulated") // "res-hdr=0, res-body=137" (RFC 3507 section 4.4.1)
	a.body = strings.Contains(parts, "-body=") && !strings.Contains(parts, "null-body=")
	a.known = strings.HasPrefix(parts, "res-") || !a.body && (parts != "" || a.code == 100 || a.code == 204)
	if strings.HasPrefix(parts, "res-hdr=0") {
		a.page, a.http, err = readHeader(r, "HTTP/1.")
	}
	return a, err
}

// readHeader reads a status line, which must begin with protocol, and the fields after it.
func readHeader(r *textproto.Reader, protocol string) (code int, fields textproto.MIMEHeader, err error) {
	line, err := r.ReadLine()
	if err == nil {
		words := strings.SplitN(line, " ", 3)
		if len(words) < 2 || !strings.HasPrefix(line, protocol) || len(words[1]) != 3 {
			return 0, nil, errGarbled
		}
		if code, err = strconv.Atoi(words[1]); err == nil {
			fields, err = r.ReadMIMEHeader()
		}
	}
	if err != nil && !disconnected(err) {
		err = errGarbled
	}
	return code, fields, err
}

// readContent reads a body that may be our content, and sets a.sum. It gives up at a body that is longer than what has
// been sent so far.
func (c *connection) readContent(a *answer, sent *atomic.Int64) {
	a.known = false
	buffer := make([]byte, maxLine)
	var sum maphash.Hash
	sum.SetSeed(contentSeed)
	body := httputil.NewChunkedReader(c.in)
	for size := int64(0); size <= sent.Load(); {
		c.room = maxDrain // also for the lines between small chunks
		n, err := body.Read(buffer)
		sum.Write(buffer[:n])
		size += int64(n)
		if err == io.EOF && c.readBodyEnd() {
			a.sum, a.body, a.known = new(sum.Sum64()), false, true
		}
		if err != nil {
			return
		}
	}
}

// readBodyEnd reads the line after the last chunk, and reports whether it is empty.
func (c *connection) readBodyEnd() bool {
	line, err := c.until('\n')
	return err == nil && len(bytes.TrimSpace(line)) == 0
}

// drain reads the rest of the body, and reports whether the connection can be used again.
func (c *connection) drain(a *answer) bool {
	if !a.known || strings.EqualFold(a.field("Connection"), "close") {
		return false
	}
	if a.body {
		c.room = maxDrain
		if !drained(httputil.NewChunkedReader(c.in)) || !c.readBodyEnd() {
			return false
		}
	}
	return c.in.Buffered() == 0 // anything after the response would be read as the next one
}

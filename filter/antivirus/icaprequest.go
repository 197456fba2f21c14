package antivirus

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"strconv"
	"sync"
	"sync/atomic"

	"sluice/internal/conn"
)

// A request is a RESPMOD request that is being sent.
type request struct {
	engine  *icap
	conn    *connection
	content *Content
	options options
	head    []byte // not sent yet

	sum   maphash.Hash // of the content sent
	size  atomic.Int64 // its octets
	whole bool         // all of the content has been sent
}

// The HTTP request and answer around the content (RFC 3507 section 4.9.2 wants
// both). The host does not exist (RFC 6761).
const (
	httpRequest = "GET http://content.invalid/ HTTP/1.1\r\nHost: content.invalid\r\n\r\n"
	httpAnswer  = "HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\n"
)

var (
	crlf        = []byte("\r\n")
	lastChunk   = []byte("0\r\n\r\n")
	lastPreview = []byte("0; ieof\r\n\r\n") // the preview is all of the content (RFC 3507 section 4.5)
)

// exchange sends the request and reads the answer. sent is the error of sending, and err that of reading.
func (r *request) exchange(ctx context.Context) (a *answer, sent, err error) {
	in := &contentReader{ctx: ctx, content: r.content}
	preview := -1
	if r.engine.profile.Preview {
		preview = r.options.preview
	}
	r.sum.SetSeed(contentSeed)
	r.begin(preview)
	if preview >= 0 {
		a, r.whole, sent = r.sendPreview(in, preview)
		if a != nil {
			return a, sent, nil
		}
	}
	// A service may return content while it still gets it. If nobody read that, both sides would wait.
	var reading sync.WaitGroup
	reading.Go(func() {
		defer func() {
			if recover() != nil {
				err = errGarbled
			}
		}()
		if a, err = r.conn.readAnswer(); err == nil && r.engine.mayReturnContent(a) {
			r.conn.readContent(a, &r.size)
		}
	})
	if sent == nil && !r.whole {
		sent = r.sendRest(in)
		r.whole = sent == nil
	}
	r.conn.hurry(sent)
	reading.Wait()
	return a, sent, err
}

// sendRest sends the content that has not been sent, and its end.
func (r *request) sendRest(in *contentReader) error {
	for {
		b, err := in.next()
		if err == io.EOF {
			return r.chunk(nil, lastChunk)
		}
		if err == nil {
			err = r.chunk(b, nil)
		}
		if err != nil {
			return err
		}
	}
}

// isReturnedBy reports whether an answer has all of the content, unchanged.
func (r *request) isReturnedBy(a *answer) bool {
	return r.whole && a.sum != nil && *a.sum == r.sum.Sum64()
}

// begin sets r.head to the headers. preview is the length of the preview, or -1 if there is none.
func (r *request) begin(preview int) {
	answer := httpAnswer
	if n := r.content.Size(); n >= 0 {
		answer += "Content-Length: " + strconv.FormatInt(n, 10) + "\r\n"
	}
	answer += "\r\n"
	h := fmt.Appendf(nil, "RESPMOD %s ICAP/1.0\r\nHost: %s\r\n", r.engine.service, r.engine.host)
	h = append(h, "Allow: 204\r\n"...) // whatever the service has announced (RFC 3507 section 4.6)
	if preview >= 0 {
		h = fmt.Appendf(h, "Preview: %d\r\n", preview)
	}
	h = fmt.Appendf(h, "Encapsulated: req-hdr=0, res-hdr=%d, res-body=%d\r\n\r\n", len(httpRequest), len(httpRequest)+len(answer))
	r.head = append(append(h, httpRequest...), answer...)
}

// sendPreview sends the first n octets. a is the answer, or nil if the service wants the rest. over
// is true if there is no rest; then the caller must read the answer.
func (r *request) sendPreview(in *contentReader, n int) (a *answer, over bool, err error) {
	buffer := conn.GetChunk()
	defer conn.PutChunk(buffer)
	got, err := io.ReadFull(in, buffer[:n])
	if err == nil {
		in.rest, err = in.next()
	}
	end := lastChunk
	switch err {
	case nil:
	case io.EOF, io.ErrUnexpectedEOF:
		over, end = true, lastPreview
	default:
		return nil, false, err
	}
	if err := r.chunk(buffer[:got], end); err != nil || over {
		return nil, over, err
	}
	if a, err = r.conn.readAnswer(); err == nil && a.code == 100 {
		a = nil
	}
	return a, false, err
}

// chunk sends b as one HTTP chunk, followed by end, which may end the body. Headers that were not
// sent yet leave in the same write.
func (r *request) chunk(b, end []byte) error {
	h := r.head
	r.head = nil
	if len(b) == 0 {
		return r.conn.writev(h, end)
	}
	r.sum.Write(b)
	r.size.Add(int64(len(b)))
	h = strconv.AppendInt(h, int64(len(b)), 16)
	h = append(h, crlf...)
	if err := r.conn.writev(h, b, crlf, end); err != nil {
		return fmt.Errorf("send content: %w", err)
	}
	return nil
}

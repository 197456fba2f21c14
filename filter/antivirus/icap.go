package antivirus

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"sluice/internal/conn"
)

// An icap is an engine that is an ICAP service (RFC 3507). Content is sent as the body of an
// invented HTTP response (RESPMOD). The service learns neither the file's name nor its place in the
// message, since services write both to their logs.
//
//	OPTIONS  at the start, when Options-TTL has passed, after a new ISTag
//	RESPMOD  [preview, wait for 100]  content
//	a named threat: infected    else 204, or the content unchanged: clean    other 2xx: as the profile says    else: failed
type icap struct {
	endpoints // one
	service   string
	host      string
	profile   Profile

	mu      sync.Mutex // guards options
	options options
}

// icapPort is the port of ICAP (RFC 3507 section 4.2).
const icapPort = "1344"

func newICAP(s *EngineSettings) *icap {
	u, _ := url.Parse(s.URL) // Validate has found it good
	e := &icap{host: u.Host, profile: Profiles[s.profile()]}
	path := u.EscapedPath()
	if strings.Trim(path, "/") == "" {
		path = e.profile.Path
	}
	if query := cmp.Or(u.RawQuery, e.profile.Query); query != "" {
		path += "?" + query
	}
	e.service = "icap://" + u.Host + path
	at := newEndpoint(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), icapPort)))
	at.probe, at.talk = e.ask, e.respmod
	at.due = func() bool { return time.Until(e.known().until) < 2*checkEvery }
	e.endpoints = endpoints{at}
	return e
}

// Scan lets the service scan content.
func (e *icap) Scan(ctx context.Context, content *Content) Vote {
	if content.Size() == 0 {
		return clean() // a response without a body cannot be scanned
	}
	return e.scan(ctx, content, e.respmod)
}

// Tag returns the service's ISTag, which changes with its signatures.
func (e *icap) Tag() string { return e.known().tag }

func (e *icap) known() options {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.options
}

// respmod is the dialogue that scans content with the method RESPMOD.
func (e *icap) respmod(ctx context.Context, c *connection, content *Content) (Vote, bool, error) {
	if !time.Now().Before(e.known().until) {
		if _, err := e.endpoints[0].check(ctx); err != nil {
			return failed(err)
		}
	}
	r := request{engine: e, conn: c, content: content, options: e.known()}
	a, sent, err := r.exchange(ctx)
	if content.err != nil && content.err != io.EOF {
		return Vote{}, false, nil // the content broke off, which is not the service's fault; see verdict
	}
	if err != nil {
		return failed(cmp.Or(sent, err))
	}
	e.noticeTag(a.field("ISTag"))
	vote, err := e.judge(a)
	if r.isReturnedBy(a) {
		vote = clean()
	} else if e.mayReturnContent(a) && ctx.Err() != nil {
		return failed(ctx.Err()) // the rest was still to come
	}
	if err == nil && vote.Result == Clean && sent != nil {
		return failed(sent) // after a failed write the service cannot have seen everything
	}
	return vote, err == nil && sent == nil && c.drain(a), err
}

// judge returns the vote that follows from an answer. An error is the service's fault.
func (e *icap) judge(a *answer) (Vote, error) {
	if vote, named := a.readThreats(e.profile.Threats); named {
		return vote, nil // QUIRK: whatever the status; Symantec's engine says 201
	}
	switch {
	case a.code == 204:
		return clean(), nil
	case a.code >= 400 && a.code <= 599:
		return fail(Refused), errRefused
	case a.code/100 != 2:
		return fail(Garbled), errGarbled
	case e.profile.Page && a.page >= 400:
		return infected(nil), nil
	case e.profile.Plain == Unscannable:
		return unscannable(Modified), nil
	}
	return Vote{Result: e.profile.Plain}, nil
}

// mayReturnContent reports whether an answer objects to nothing, and has a body. That is how a service that does
// not use 204 passes content (RFC 3507 section 4.6).
func (e *icap) mayReturnContent(a *answer) bool {
	_, named := a.readThreats(e.profile.Threats)
	return !named && a.code == 200 && (a.page == 200 || a.page == 0) && a.body && a.known
}

// options are the service's answer to OPTIONS.
type options struct {
	until    time.Time // when to ask again; zero: before the next scan
	preview  int       // octets; -1: none wanted
	allow204 bool
	tag      string
}

const (
	// optionsLife is how long options are valid if the service does not say: 1 h, like the TTL of
	// most services.
	optionsLife = time.Hour
	// leastOptions and mostOptions bound the TTL that a service gives.
	leastOptions, mostOptions = 10 * time.Second, 24 * time.Hour
	// maxPreview is the longest preview that is sent: 64 KiB, a chunk.
	maxPreview = conn.ChunkSize
)

// ask sends OPTIONS (RFC 3507 section 4.10), stores the answer and returns its ISTag for people. It
// returns errRefused for a service that does not scan HTTP responses.
func (e *icap) ask(c *connection) (string, error) {
	if err := c.writev(fmt.Appendf(nil, "OPTIONS %s ICAP/1.0\r\nHost: %s\r\nEncapsulated: null-body=0\r\n\r\n", e.service, e.host)); err != nil {
		return "", err
	}
	a, err := c.readAnswer()
	switch {
	case err != nil:
		return "", err
	case a.code != 200, !strings.Contains(strings.ToUpper(a.field("Methods")), "RESPMOD"):
		return "", errRefused
	}
	if n, err := strconv.Atoi(a.field("Max-Connections")); err == nil && n > 0 {
		at := e.endpoints[0]
		at.mu.Lock()
		at.conns.SetLimit(min(n, maxConnections))
		at.mu.Unlock()
	}
	o := readOptions(a)
	e.mu.Lock()
	e.options = o
	e.mu.Unlock()
	if !o.allow204 {
		return "ISTag " + o.tag + "; warning: it does not announce 204, so it may send all clean content back, which is slower", nil
	}
	return "ISTag " + o.tag, nil
}

// readOptions returns the options in an answer (RFC 3507 section 4.10.2).
func readOptions(a *answer) options {
	o := options{preview: -1, tag: a.field("ISTag"), allow204: strings.Contains(a.field("Allow"), "204")}
	if n, err := strconv.Atoi(a.field("Preview")); err == nil && n >= 0 {
		o.preview = min(n, maxPreview)
	}
	life := optionsLife
	if n, err := strconv.Atoi(a.field("Options-TTL")); err == nil && n >= 0 {
		life = time.Duration(min(n, int(mostOptions/time.Second))) * time.Second
	}
	o.until = time.Now().Add(max(life, leastOptions))
	return o
}

// noticeTag compares the ISTag of an answer with the last one. If it has changed, the options are
// requested again (RFC 3507 section 4.7).
func (e *icap) noticeTag(tag string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if tag != "" && tag != e.options.tag {
		e.options.tag, e.options.until = tag, time.Time{}
	}
}

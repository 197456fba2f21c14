package llm

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"sluice/internal/ipaddr"
	"sluice/internal/pace"
	"sluice/internal/secrets"
)

// Settings say which model is asked, and how much.
type Settings struct {
	URL    *url.URL // as ParseURL returns it
	Model  string
	Key    string                     // may be empty
	CA     []byte                     // in PEM; nil: the system's
	Fields map[string]json.RawMessage // of the request, over our own; null removes one

	HeaderOnly bool
	Deadline   time.Duration // for one message, with its wait for a turn
	PerDay     int
	AtOnce     int
}

const endpoint = "/chat/completions"

var errURL = errors.New("want http://HOST:PORT/v1 or https://HOST/v1")

// ParseURL returns the URL of chat completions for that of a server's API. Its errors do not quote text.
func ParseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return nil, errURL
	case u.User != nil:
		return nil, errors.New("it has a user or a password; put the secret into llm.key")
	}
	u.Path, u.RawPath = strings.TrimSuffix(strings.TrimRight(u.Path, "/"), endpoint)+endpoint, ""
	return u, nil
}

// Where returns scheme, host and port of the server. The rest of its URL may be secret.
func (s *Settings) Where() string { return s.URL.Scheme + "://" + s.URL.Host }

// privateEndings are those of host names that the public DNS does not have.
var privateEndings = []string{".localhost", ".local", ".internal", ".lan", ".home.arpa", ".svc"}

// IsPrivate reports whether the server's name or address is not one of the Internet.
func (s *Settings) IsPrivate() bool {
	host := strings.ToLower(strings.TrimSuffix(s.URL.Hostname(), "."))
	if a, err := netip.ParseAddr(host); err == nil {
		return ipaddr.IsPrivate(a)
	}
	for _, ending := range privateEndings {
		if strings.HasSuffix(host, ending) {
			return true
		}
	}
	return !strings.Contains(host, ".")
}

var errClearText = errors.New("a key without TLS")

// refusePublic is a Dialer's Control. A name that looks private may still lead to a public address.
func refusePublic(_, address string, _ syscall.RawConn) error {
	if a, err := netip.ParseAddrPort(address); err != nil || !ipaddr.IsPrivate(a.Addr()) {
		return errClearText
	}
	return nil
}

const (
	// answerSize is the largest answer that is read: 256 KiB, some fifty times what mostTokens can fill.
	answerSize = 256 << 10
	// complaintSize is how much of an error is searched for its cause.
	complaintSize = 4 << 10
	// idleTime is how long a connection is kept: 4 s, as llama-server and vLLM close theirs after 5.
	idleTime = 4 * time.Second
)

// A client makes the requests to one server.
type client struct {
	*Settings
	transport http.RoundTripper // unlike an http.Client it follows no redirect
	// dialect is that of the last request that the server took. A refusal alone changes nothing, as its text may quote a
	// message that was written for that.
	dialect atomic.Uint32
	proven  atomic.Bool // the server has taken a request
}

func newTransport(s *Settings) *http.Transport {
	dialer := new(net.Dialer)
	if s.Key != "" && s.URL.Scheme == "http" {
		dialer.Control = refusePublic
	}
	t := &http.Transport{
		DialContext: dialer.DialContext, MaxIdleConnsPerHost: s.AtOnce, IdleConnTimeout: idleTime,
		MaxResponseHeaderBytes: answerSize, DisableCompression: true,
	}
	if !s.IsPrivate() && s.URL.Scheme == "https" { // a proxy would read all other requests
		t.Proxy = http.ProxyFromEnvironment
	}
	if s.CA != nil {
		t.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		t.TLSClientConfig.RootCAs.AppendCertsFromPEM(s.CA)
	}
	return t
}

// An Answer is what has become of a question.
type Answer struct {
	Word  Word  // "": there is none
	Cause Cause // why not
	Busy  bool  // the server still asked for another try when the time for that was over

	Requests                   int // 0: none was made, or the answer is that about an earlier copy
	PromptTokens, AnswerTokens int
	Took                       time.Duration

	retryAfter time.Duration // as the server has asked
}

// firstRetryWait is the wait after a busy server's first reply, unless it asks for more: 1 s. Each further one is twice as long.
const firstRetryWait = time.Second

// limits bound the requests for one question.
type limits struct {
	each      time.Duration // for one request
	lastRetry time.Time     // a busy server is not asked again after it
	charge    func() Cause  // is called before each request, and returns why it must not be made, or ""
}

func chargeNothing() Cause { return "" }

// ask asks about an excerpt, again while the server is busy, and again without what it refuses. The answer's Took and
// the complaint are those of the last request. A complaint may quote the excerpt.
func (c *client) ask(ctx context.Context, excerpt string, l limits) (a Answer, complaint string) {
	for d, wait := dialect(c.dialect.Load()), firstRetryWait; ; {
		if cause := l.charge(); cause != "" {
			return Answer{Cause: cause, Requests: a.Requests}, ""
		}
		began, before := time.Now(), a
		a, complaint = c.post(ctx, c.writeRequest(excerpt, d), l.each)
		a.Requests, a.Took = before.Requests+1, time.Since(began)
		countRequest(a)
		if before.Busy && a.Cause == slow && ctx.Err() != nil { // the waiting has taken its time
			a.Cause = before.Cause
		}
		if a.Busy {
			left := time.Until(l.lastRetry)
			if left <= a.retryAfter || !pace.Sleep(ctx, max(a.retryAfter, min(pace.Jitter(wait), left))) {
				return a, complaint
			}
			wait *= 2
			continue
		}
		if a.Word != "" || a.Cause == nonsense || a.Cause == cutOff {
			c.dialect.Store(uint32(d))
			c.proven.Store(true)
		}
		if a.Cause != refused && a.Cause != broken { // QUIRK: llama-server answers 500 if a chat template objects
			return a, complaint
		}
		next := d.without(strings.ToLower(complaint))
		if next == d && a.Cause == refused && !c.proven.Load() { // it does not say what is wrong
			next |= noSchema
		}
		if next == d {
			return a, complaint
		}
		d = next
	}
}

// post makes one request. complaint is the beginning of the server's error.
func (c *client) post(ctx context.Context, body []byte, limit time.Duration) (a Answer, complaint string) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL.String(), bytes.NewReader(body))
	if err != nil {
		return Answer{Cause: wrongURL}, ""
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "User-Agent": {"Sluice"}}
	if c.Key != "" {
		r.Header.Set("Authorization", "Bearer "+c.Key)
	}
	reply, err := c.transport.RoundTrip(r)
	if err != nil {
		return Answer{Cause: classifyError(ctx, err)}, ""
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(io.LimitReader(reply.Body, answerSize+1))
	status := reply.StatusCode
	if status == http.StatusOK {
		status = readStatus(text)
	}
	switch {
	case status != http.StatusOK: // it says enough, even if the text is cut off
		complaint = string(text[:min(len(text), complaintSize)])
		a.Cause, a.retryAfter = classify(status, strings.ToLower(complaint)), readRetryAfter(reply.Header.Get("Retry-After"))
		a.Busy = a.Cause == rateLimited || status == 502 || status == 503 || status == 529 // QUIRK: Anthropic's "overloaded"
		return a, complaint
	case len(text) > answerSize:
		return Answer{Cause: oversize}, ""
	case err != nil:
		return Answer{Cause: classifyError(ctx, err)}, ""
	}
	return readCompletion(text), ""
}

var errorMessage = regexp.MustCompile(`"message"\s*:\s*("(?:\\.|[^"\\])+")`)

// keyPiece is how many bytes in a row a word may not share with the key: 8. Servers quote keys cut short, or escaped.
const keyPiece = 8

// quote returns a complaint as a further sentence for people, or "". It lacks the key and the secret part of the URL.
func (s *Settings) quote(complaint string) string {
	if found := errorMessage.FindStringSubmatch(complaint); found != nil {
		_ = json.Unmarshal([]byte(found[1]), &complaint) // else all of it is quoted
	}
	hidden := []string{s.Key, s.URL.RawQuery, strings.TrimSuffix(strings.TrimSuffix(s.URL.Path, endpoint), "/v1")}
	for _, values := range s.URL.Query() {
		hidden = append(hidden, values...)
	}
	for _, secret := range hidden {
		if secret != "" {
			complaint = strings.ReplaceAll(complaint, secret, secrets.Redacted)
		}
	}
	words := strings.Fields(complaint)
	for i, word := range words {
		for piece := s.Key; len(piece) >= keyPiece; piece = piece[1:] {
			if strings.Contains(word, piece[:keyPiece]) || strings.Contains(word, "***") { // a masked key shows its ends
				words[i] = secrets.Redacted
			}
		}
	}
	if len(words) == 0 {
		return ""
	}
	return fmt.Sprintf(" The server says: %.400q.", strings.TrimSuffix(secrets.Redact(strings.Join(words, " ")), "."))
}

func classifyError(ctx context.Context, err error) Cause {
	_, isCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return abandoned
	case ctx.Err() != nil:
		return slow
	case isCertificate:
		return untrusted
	case errors.Is(err, errClearText):
		return clearText
	}
	return Unreachable
}

// longestRetryAfter is the longest wait that a server can ask for: a day.
const longestRetryAfter = 24 * time.Hour

// readRetryAfter reads seconds or a date (RFC 9110 section 10.2.3), and returns 0 for anything else.
func readRetryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds > 0 {
		return time.Duration(min(seconds, longestRetryAfter.Seconds()) * float64(time.Second))
	}
	if date, err := http.ParseTime(value); err == nil {
		return min(max(0, time.Until(date)), longestRetryAfter)
	}
	return 0
}

package linklist

import (
	"cmp"
	"compress/flate"
	"compress/gzip"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"sluice/mail/dnsname"
)

const (
	// answerTime is how long a server may take to connect, and again to begin its answer: 20 s.
	answerTime = 20 * time.Second
	// fetchTime is how long one reading may take: 3 minutes, in which 5 Mbit/s bring a list of 100 MB.
	fetchTime = 3 * time.Minute
	// mostRedirects is how many redirections are followed: 5.
	mostRedirects = 5
	// firstYear is the earliest in which a list can have changed: 2000. Copies that have lost their times have 1970 or 1980.
	firstYear = 2000
)

// transport keeps no connection, as minutes pass between two requests.
var transport http.RoundTripper = &http.Transport{
	Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: answerTime}).DialContext,
	TLSHandshakeTimeout: answerTime, ResponseHeaderTimeout: answerTime, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10,
}

// A version is what a server or a file calls an edition.
type version struct{ tag, modified string }

// fetch returns the current edition of a list. That is last if the list has not changed. last may be nil.
func (s *Settings) fetch(ctx context.Context, via http.RoundTripper, last *edition) (*edition, *Problem) {
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	var known version
	if last != nil {
		known = last.version
	}
	content, current, err := s.open(ctx, via, known)
	if err != nil {
		return nil, explainError(err)
	}
	if content == nil {
		return last, nil
	}
	defer content.Close()
	e, err := readEdition(content, s.MostEntries)
	switch {
	case err != nil:
		return nil, explainError(cmp.Or(ctx.Err(), err))
	case last != nil && !s.MayShrink && len(e.hashes) <= len(last.hashes)/2:
		return nil, newProblem(Shrunk, "it has shrunk from %d to %d entries", len(last.hashes), len(e.hashes))
	}
	e.version, e.changed = current, time.Now()
	if last != nil && slices.Equal(e.hashes, last.hashes) { // servers write a frozen list anew
		e.changed = last.changed
	}
	if at, err := http.ParseTime(current.modified); err == nil && at.Before(e.changed) && at.Year() >= firstYear {
		e.changed = at
	}
	return e, nil
}

// open returns the content of a list, which the caller must close, or nil if it still has the known version.
func (s *Settings) open(ctx context.Context, via http.RoundTripper, known version) (io.ReadCloser, version, error) {
	if s.URL.Scheme == "file" {
		return openFile(s.URL.Path+s.URL.Opaque, known)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL.String(), nil)
	if err != nil {
		return nil, known, err
	}
	r.Header.Set("User-Agent", "sluice (mail filter)") // PhishTank limits clients that have their library's name
	if known.tag != "" {
		r.Header.Set("If-None-Match", known.tag)
	}
	if known.modified != "" {
		r.Header.Set("If-Modified-Since", known.modified)
	}
	answer, err := (&http.Client{Transport: via, CheckRedirect: s.checkRedirect}).Do(r)
	if err != nil {
		return nil, known, err
	}
	if answer.StatusCode == http.StatusOK {
		return answer.Body, version{answer.Header.Get("ETag"), answer.Header.Get("Last-Modified")}, nil
	}
	answer.Body.Close()
	if answer.StatusCode == http.StatusNotModified && known != (version{}) {
		return nil, known, nil
	}
	return nil, known, newProblem(Refused, "its server answers %s", strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", http.StatusText(answer.StatusCode))))
}

// checkRedirect lets a request go only to a host that the operator has named.
func (s *Settings) checkRedirect(r *http.Request, before []*http.Request) error {
	r.Header.Del("Referer") // it has the key
	host := dnsname.Fold(r.URL.Hostname())
	switch {
	case len(before) > mostRedirects:
		return newProblem(Refused, "its server redirects more than %d times", mostRedirects)
	case before[len(before)-1].URL.Scheme == "https" && r.URL.Scheme != "https":
		return newProblem(Refused, "its server redirects from https to a URL without TLS")
	case host == dnsname.Fold(s.URL.Hostname()) && r.URL.Port() == s.URL.Port(), slices.Contains(s.RedirectHosts, host):
		return nil
	}
	return newProblem(Redirected, "its server redirects to %.253q", r.URL.Host)
}

// openFile is open for a file. It refuses pipes, as opening one would wait for a writer.
func openFile(name string, known version) (io.ReadCloser, version, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, known, err
	}
	if !info.Mode().IsRegular() {
		return nil, known, newProblem(Unreachable, "it is no regular file")
	}
	current := version{fmt.Sprint(info.ModTime().UnixNano(), info.Size()), info.ModTime().UTC().Format(http.TimeFormat)}
	if current == known {
		return nil, known, nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, known, err
	}
	return file, current, nil
}

// explainError returns the Problem for any error. It repeats only texts that cannot have the URL in them: net/http
// quotes requests and answers.
func explainError(err error) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p
	}
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		return newProblem(Unreachable, "the name of its server cannot be resolved: %s", e.Err)
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return newProblem(Timeout, "its server has not answered within %.0f s, or not finished within %.0f minutes", answerTime.Seconds(), fetchTime.Minutes())
	}
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return newProblem(Unreachable, "the certificate of its server is not valid: %v", e.Err)
	}
	if e, ok := errors.AsType[syscall.Errno](err); ok {
		return newProblem(Unreachable, "it cannot be read: %v", e)
	}
	if _, ok := errors.AsType[flate.CorruptInputError](err); ok || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader) {
		return newProblem(NoList, "its gzip is damaged")
	}
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		return newProblem(Unreachable, "it breaks off before its end")
	}
	return newProblem(Unreachable, "its server or the proxy gives no valid answer in TLS or HTTP")
}

// ParseURL reads the URL of a list. The error does not quote it.
func ParseURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	if err == nil && (u.Scheme == "file" && u.Host == "" && u.Path+u.Opaque != "" || (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "") {
		return u, nil
	}
	return nil, errors.New("want https://HOST/PATH, http://HOST/PATH or file:/PATH")
}

package notice

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"time"

	"sluice/internal/pace"
)

const (
	// postWait is how long one attempt may take: 15 s, which is less than a round.
	postWait = 15 * time.Second
	// lookupWait is how long each resolver may take of that: 3 s.
	lookupWait = 3 * time.Second
	// lookupLife is how long Prepare is content with addresses that it has: 10 minutes.
	lookupLife = 10 * time.Minute
)

// A Webhook posts notices. Its URL is a secret, so no error has a part of it, or a word of its server's answer.
type Webhook struct {
	// LookupHost is asked if the system's resolver fails.
	LookupHost func(ctx context.Context, host string) ([]netip.Addr, error)

	mu        sync.Mutex // guards the rest
	host      string     // whose addresses were found last
	addresses []netip.Addr
	found     time.Time
}

// Post sends a notice of the pod on host. console is the console's URL, or "".
func (w *Webhook) Post(ctx context.Context, target string, n Notice, host, console string) error {
	return w.post(ctx, target, n.payload(host, console))
}

// A Trial is a line of "check-config --connect".
type Trial struct {
	Setting string `json:"setting"`
	Works   bool   `json:"works"`
	Problem string `json:"problem,omitempty"`
}

func (t Trial) String() string {
	return t.Setting + ": " + cmp.Or(t.Problem, "it has taken a test message")
}

// Try sends a test message.
func (w *Webhook) Try(ctx context.Context, target, host string) Trial {
	p := newPayload("test", host, time.Now(), chatText{head: "Test: Sluice on " + host + " reaches this webhook."})
	t := Trial{Setting: "console.webhook", Works: true}
	if err := w.post(ctx, target, p); err != nil {
		t.Works, t.Problem = false, err.Error()
	}
	return t
}

func (w *Webhook) post(ctx context.Context, target string, p payload) error {
	ctx, cancel := context.WithTimeout(ctx, postWait)
	defer cancel()
	u, err := url.Parse(target)
	if err != nil {
		return errors.New("its URL is not valid")
	}
	contentType, body := p.encode(u)
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, target, bytes.NewReader(body)) // the URL is valid
	r.Header.Set("Content-Type", contentType)
	r.Header.Set("User-Agent", "Sluice")
	client := http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: w.dial, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	answer, err := client.Do(r)
	if err != nil {
		return errors.New(explain(cmp.Or(ctx.Err(), err)))
	}
	answer.Body.Close()
	status := strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", http.StatusText(answer.StatusCode)))
	switch answer.StatusCode / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("it answers %s, and no redirect is followed", status)
	}
	return fmt.Errorf("it answers %s", status)
}

var errNoAddress = errors.New("its host has no address in the DNS")

// explain returns our own words for an error, as those of net/http quote the URL.
func explain(err error) string {
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(err, errNoAddress):
		return errNoAddress.Error()
	case errors.Is(err, context.DeadlineExceeded):
		return "it does not answer in time"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "it refuses the connection"
	case isUntrusted:
		return "its certificate has expired, is for another name, or is from no CA that this host knows"
	}
	return "the connection has failed"
}

// Prepare looks up the addresses that a post would need, so that it can leave while the resolvers are down.
func (w *Webhook) Prepare(ctx context.Context, target string, now time.Time) {
	u, err := url.Parse(target)
	if err != nil {
		return
	}
	if proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: u}); proxy != nil { // an error shows at the post
		u = proxy
	}
	w.mu.Lock()
	isKnown := w.host == u.Hostname() && len(w.addresses) > 0 && now.Sub(w.found) < lookupLife
	w.mu.Unlock()
	if !isKnown {
		w.resolve(ctx, u.Hostname(), now)
	}
}

// lookupSystem also reads /etc/hosts. Tests replace it.
var lookupSystem = func(ctx context.Context, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// resolve returns the addresses of a host, or those that it had last.
func (w *Webhook) resolve(ctx context.Context, host string, now time.Time) []netip.Addr {
	ask := func(lookup func(context.Context, string) ([]netip.Addr, error)) []netip.Addr {
		ctx, cancel := context.WithTimeout(ctx, pace.Limit(lookupWait))
		defer cancel()
		found, _ := lookup(ctx, host) // the error would name the host
		return found
	}
	found := ask(lookupSystem)
	if len(found) == 0 {
		found = ask(w.LookupHost)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(found) > 0 || w.host != host {
		w.host, w.addresses, w.found = host, found, now
	}
	return w.addresses
}

func (w *Webhook) dial(ctx context.Context, network, address string) (c net.Conn, err error) {
	host, port, _ := net.SplitHostPort(address) // net/http has joined them
	err = errNoAddress
	addresses := w.resolve(ctx, host, time.Now())
	for _, a := range addresses {
		dialer := net.Dialer{Timeout: postWait / time.Duration(min(len(addresses), 5))} // a silent address leaves time for the next
		if c, err = dialer.DialContext(ctx, network, net.JoinHostPort(a.Unmap().String(), port)); err == nil {
			break
		}
	}
	return c, err
}

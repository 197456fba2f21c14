package acme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/mholt/acmez/v3"
	protocol "github.com/mholt/acmez/v3/acme"
)

const (
	// orderTime bounds an order: 5 minutes. It usually takes seconds.
	orderTime = 5 * time.Minute
	// requestTime bounds one request to the authority: 30 s.
	requestTime = 30 * time.Second
	// answerOctets bounds an answer of the authority: 1 MiB. A chain has 6 KiB.
	answerOctets = 1 << 20
)

// An authority issues certificates. Tests have one that follows their clock.
type authority interface {
	// order returns a new chain as PEM. replaces may be nil. After an error, wait is what the authority asks for, or 0.
	order(ctx context.Context, s *Settings, replaces *x509.Certificate) (chain []byte, wait time.Duration, err error)
	// askRenewal returns between which times to renew a certificate, and after how long to ask again (RFC 9773).
	askRenewal(ctx context.Context, s *Settings, leaf *x509.Certificate) (start, end time.Time, again time.Duration, err error)
}

// remote is the authority at Settings.Directory.
type remote struct{}

// A transport bounds answers, and notes the Retry-After of errors, which acmez drops. It serves one goroutine.
type transport struct {
	http.Transport
	wait time.Duration
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, answerOctets)
	if after := response.Header.Get("Retry-After"); response.StatusCode >= http.StatusBadRequest {
		if seconds, err := strconv.ParseUint(after, 10, 32); err == nil {
			t.wait = time.Duration(seconds) * time.Second
		} else if at, err := http.ParseTime(after); err == nil {
			t.wait = time.Until(at)
		}
	}
	return response, nil
}

// connect returns a client. The caller closes the transport's idle connections.
func connect(s *Settings) (*protocol.Client, *transport) {
	t := &transport{Transport: http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: s.Roots}}}
	return &protocol.Client{Directory: s.Directory, UserAgent: "Sluice", HTTPClient: &http.Client{Transport: t, Timeout: requestTime}}, t
}

// answered is the solver of HTTP challenges. It has nothing to do, as all pods always answer them.
type answered struct{}

func (answered) Present(context.Context, protocol.Challenge) error { return nil }
func (answered) CleanUp(context.Context, protocol.Challenge) error { return nil }

func (remote) order(ctx context.Context, s *Settings, replaces *x509.Certificate) ([]byte, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTime)
	defer cancel()
	client, t := connect(s)
	defer t.CloseIdleConnections()
	chain, err := obtain(ctx, client, s, replaces)
	return chain, t.wait, inItsWords(err)
}

func obtain(ctx context.Context, client *protocol.Client, s *Settings, replaces *x509.Certificate) ([]byte, error) {
	account := protocol.Account{TermsOfServiceAgreed: true, PrivateKey: deriveAccountKey(s.Keys[0])}
	if s.Contact != "" {
		account.Contact = []string{"mailto:" + s.Contact}
	}
	account, err := client.NewAccount(ctx, account) // or the one that has this key
	if err != nil {
		return nil, err
	}
	request, err := acmez.NewCSR(s.Keys[0], s.Names)
	if err != nil {
		return nil, err
	}
	order, err := acmez.OrderParametersFromCSR(account, request)
	if err != nil {
		return nil, err
	}
	if directory, _ := client.GetDirectory(ctx); directory.RenewalInfo != "" { // the client has it by now
		order.Replaces = replaces
	}
	solving := acmez.Client{Client: client, ChallengeSolvers: map[string]acmez.Solver{protocol.ChallengeTypeHTTP01: answered{}}}
	chains, err := solving.ObtainCertificate(ctx, order)
	if err != nil {
		return nil, err
	}
	if len(chains) == 0 {
		return nil, errors.New("the CA has sent no certificate")
	}
	return chains[0].ChainPEM, nil
}

// inItsWords reduces an error to what the authority has said, and of which name.
func inItsWords(err error) error {
	if failed, is := errors.AsType[*url.Error](err); is {
		return fmt.Errorf("the CA cannot be reached at %s: %w", failed.URL, failed.Err)
	}
	problem, is := errors.AsType[protocol.Problem](err)
	if !is || problem.Detail == "" {
		return err
	}
	words := problem.Detail
	if about, is := problem.Resource.(protocol.Authorization); is {
		words = about.IdentifierValue() + ": " + words
	}
	for _, more := range problem.Subproblems {
		words += fmt.Sprintf("; %s: %s", more.Identifier.Value, more.Detail)
	}
	return errors.New(words)
}

func (remote) askRenewal(ctx context.Context, s *Settings, leaf *x509.Certificate) (start, end time.Time, again time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	client, t := connect(s)
	defer t.CloseIdleConnections()
	info, err := client.GetRenewalInfo(ctx, leaf)
	if info.RetryAfter != nil {
		again = time.Until(*info.RetryAfter)
	}
	return info.SuggestedWindow.Start, info.SuggestedWindow.End, again, err
}

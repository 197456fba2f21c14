package oidc

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

const (
	// answerTime is how long an issuer may take for discovery, or for all requests of Finish: 10 s.
	answerTime = 10 * time.Second
	// maxAnswer is the size of the largest answer: 1 MiB. Sets of keys have a few KiB.
	maxAnswer = 1 << 20
)

var errHuge = errors.New("the answer has more than 1 MiB")

// newClient returns the client for an issuer. It keeps no connections, so it needs no closing.
func newClient(s Source) *http.Client {
	t := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, MaxResponseHeaderBytes: maxAnswer}
	if s.CA != "" {
		t.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		t.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(s.CA))
	}
	return &http.Client{Transport: boundedTransport{t}, Timeout: answerTime}
}

// A boundedTransport reads each answer whole. It turns redirects into errors, as they could take the
// secret elsewhere, and also error pages, which the library would quote.
type boundedTransport struct{ next http.RoundTripper }

func (t boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	refusesCode := r.Method == http.MethodPost && answer.StatusCode/100 == 4 // RFC 6749 section 5.2
	if answer.StatusCode != http.StatusOK && !refusesCode {
		return nil, fmt.Errorf("HTTP status %d", answer.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
	if err != nil {
		return nil, err
	}
	if len(body) > maxAnswer {
		return nil, errHuge
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return answer, nil
}

//go:build integration

package acme

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestRenewalUnderLoadWithPebble(t *testing.T) {
	w := newWorld(t)
	challenges := httptest.NewServer(w.settings.Challenges(""))
	defer challenges.Close()
	pebble := smtptest.StartPebble(t, challenges.Listener.Addr().String(), "mx.y.test")
	w.real, w.settings.Directory, w.settings.Roots = remote{}, pebble.Directory, smtptest.TheCA().Pool()
	w.start(3)
	w.pass(2 * time.Minute)
	first := w.expect(1)

	load, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var done, failed atomic.Int64
	for _, p := range w.pods {
		running.Go(func() {
			for n := 0; n == 0 || load.Err() == nil; n++ {
				if done.Add(1); shakeHands(p.State().Certificate, &tls.Config{ServerName: "mx.y.test", RootCAs: pebble.Roots}) != nil {
					failed.Add(1)
				}
				time.Sleep(5 * time.Millisecond)
			}
		})
	}
	// The pod that orders is killed in the middle of it.
	w.windows = map[string]time.Time{first.SerialNumber.String(): w.now}
	w.now = w.now.Add(day)
	w.refusal = errors.New("killed")
	w.during = func() { w.pods = slices.DeleteFunc(w.pods, func(p *pod) bool { return p.ordering }) }
	for _, p := range slices.Clone(w.pods) {
		if p.next = w.now; w.during != nil {
			p.step(t.Context())
		}
	}
	w.refusal = nil
	w.pass(2 * time.Minute)
	stop()
	running.Wait()
	if w.expect(3).Equal(first) || len(w.pods) != 2 || failed.Load() > 0 {
		t.Errorf("%d pods; %d of %d handshakes failed", len(w.pods), failed.Load(), done.Load())
	}
}

func shakeHands(certificate tls.Certificate, client *tls.Config) error {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		defer far.Close()
		_ = tls.Server(far, &tls.Config{Certificates: []tls.Certificate{certificate}, SessionTicketsDisabled: true}).Handshake()
	}()
	_ = near.SetDeadline(time.Now().Add(smtptest.Patience))
	return tls.Client(near, client).Handshake()
}

func TestPebbleNamesTheNameThatFails(t *testing.T) {
	w := newWorld(t)
	answers := w.settings.Challenges("")
	challenges := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.Host, "mx.y.test") {
			answers.ServeHTTP(out, r)
		}
	}))
	defer challenges.Close()
	w.settings.Names = []string{"mx.y.test", "elsewhere.y.test"}
	pebble := smtptest.StartPebble(t, challenges.Listener.Addr().String(), w.settings.Names...)
	w.real, w.settings.Directory, w.settings.Roots = remote{}, pebble.Directory, smtptest.TheCA().Pool()
	w.start(1)
	w.pass(0)
	if s := w.pods[0].State(); s.Issued || s.Failure == nil || !strings.HasPrefix(s.Failure.Error(), "elsewhere.y.test: ") {
		t.Errorf("issued %t: %v", s.Issued, s.Failure)
	}
}

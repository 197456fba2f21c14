package store

import (
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// startBucket starts a server that confirms every write, and sends the request to seen.
func startBucket(t *testing.T, start func(*httptest.Server)) (server *httptest.Server, seen chan *http.Request) {
	seen = make(chan *http.Request, 10)
	server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen <- r
		w.Header().Set("ETag", `"1"`)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	start(server)
	t.Cleanup(server.Close)
	return server, seen
}

func mustOpenBucket(t *testing.T, c Config) *bucket {
	t.Helper()
	c.Bucket, c.Region = "mail", "eu-1"
	s, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.(*bucket).transport.CloseIdleConnections)
	return s.(*bucket)
}

func TestPrivateAuthority(t *testing.T) {
	smtptest.Long(t)
	server, _ := startBucket(t, (*httptest.Server).StartTLS)
	if err := mustOpenBucket(t, Config{URL: server.URL}).Put(t.Context(), "a", nil); fmt.Sprint(err) != "the certificate of the store is not trusted" {
		t.Errorf("without ca: %v", err)
	}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := mustOpenBucket(t, Config{URL: server.URL, CA: string(ca)}).Put(t.Context(), "a", nil); err != nil {
		t.Errorf("with ca: %v", err)
	}
	if _, err := Open(Config{URL: server.URL, Bucket: "mail", CA: "no PEM"}); !strings.HasPrefix(fmt.Sprint(err), "ca: ") {
		t.Errorf("a file without a certificate: %v", err)
	}
}

func TestAddressing(t *testing.T) {
	server, seen := startBucket(t, (*httptest.Server).Start)
	for addressing, want := range map[string]string{"": "s3.test/mail/a", "path": "s3.test/mail/a", "host": "mail.s3.test/a"} {
		s := mustOpenBucket(t, Config{URL: "http://s3.test", Addressing: addressing})
		s.transport.Proxy = nil
		s.transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
		}
		if err := s.Put(t.Context(), "a", nil); err != nil {
			t.Fatal(err)
		}
		if r := <-seen; r.Host+r.URL.Path != want {
			t.Errorf("addressing %q asks for %s%s, want %s", addressing, r.Host, r.URL.Path, want)
		}
	}
}

// The service of roles is a stand-in on loopback, named as a container's agent is.
func TestRole(t *testing.T) {
	var asked atomic.Int32
	var refuses atomic.Bool
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if refuses.Load() {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		n := asked.Add(1)
		fmt.Fprintf(w, `{"AccessKeyId": "key%d", "SecretAccessKey": "s", "Token": "token%[1]d", "Expiration": %q}`, n, time.Now().Add(-time.Hour).Format(time.RFC3339))
	}))
	defer agent.Close()
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.URL)
	server, seen := startBucket(t, (*httptest.Server).Start)

	if err := mustOpenBucket(t, Config{URL: server.URL}).Put(t.Context(), "a", nil); err != nil || (<-seen).Header.Get("Authorization") != "" || asked.Load() > 0 {
		t.Errorf("without credentials: role: %v; the role was asked for %d times", err, asked.Load())
	}
	s, last := mustOpenBucket(t, Config{URL: server.URL, Role: true}), ""
	for range 2 {
		if err := s.Put(t.Context(), "a", nil); err != nil {
			t.Fatal(err)
		}
		r := <-seen
		token := r.Header.Get("X-Amz-Security-Token")
		if token == last || !strings.Contains(r.Header.Get("Authorization"), "Credential=key"+strings.TrimPrefix(token, "token")+"/") {
			t.Errorf("after the token %q has expired, a request has %v", last, r.Header)
		}
		last = token
	}
	refuses.Store(true)
	if err := s.Put(t.Context(), "a", nil); fmt.Sprint(err) != "no role gives keys for the store" {
		t.Errorf("without a role: %v", err)
	}
}

func TestRedirectIsExplained(t *testing.T) {
	elsewhere, seen := startBucket(t, (*httptest.Server).Start)
	server := httptest.NewServer(http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect))
	defer server.Close()
	err := mustOpenBucket(t, Config{URL: server.URL}).Put(t.Context(), "a", nil)
	if fmt.Sprint(err) != "the store sends requests on to another address" || len(seen) > 0 {
		t.Errorf("%v; %d requests have followed", err, len(seen))
	}
}

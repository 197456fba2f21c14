package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

// A webServer serves HTTP on all sockets with one name.
type webServer struct {
	http    http.Server
	running sync.WaitGroup
}

const (
	// webHeaderWait and webReadWait limit how long clients may take for the header and the request.
	webHeaderWait = 5 * time.Second
	webReadWait   = 30 * time.Second
	// webWriteWait limits how long an answer may take. Slow pages wait for stores or a mail server.
	webWriteWait = 60 * time.Second
	webIdle      = 60 * time.Second
	// webHeader is the largest header of a request: 1 MiB, like its body. net/http refuses more
	// with a bare 431, so this is above the console's limit for URLs, which it explains.
	webHeader = 1 << 20
	// webStop is how long a stop waits for requests in progress: 1 s.
	webStop = time.Second
)

// serveWeb serves HTTP on the sockets with this name. It logs errors of clients at the given level.
func (p *program) serveWeb(name string, handler http.Handler, level slog.Level) *webServer {
	s := &webServer{http: http.Server{
		Handler: handler, ReadHeaderTimeout: webHeaderWait, ReadTimeout: webReadWait, WriteTimeout: webWriteWait,
		IdleTimeout: webIdle, MaxHeaderBytes: webHeader, ErrorLog: slog.NewLogLogger(p.log.Handler(), level),
	}}
	for _, socket := range p.sockets {
		if socket.Name != name {
			continue
		}
		var l net.Listener = socket
		if certificate := p.tls[name]; certificate != nil {
			l = tls.NewListener(l, certificate.Get())
		}
		s.running.Go(func() { _ = s.http.Serve(l) })
	}
	return s
}

// stop shuts the server down. It may be called twice.
func (s *webServer) stop() {
	ctx, cancel := context.WithTimeout(context.Background(), webStop)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		s.http.Close()
	}
	s.running.Wait()
}

func (p *program) adminHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", p.serveLive)
	mux.HandleFunc("GET /readyz", p.serveReady)
	mux.HandleFunc("GET /metrics", p.serveMetrics)
	mux.Handle("POST /-/reports", p.forReporters(oneByOne(p.serveReport)))
	if p.campaigns != nil && p.campaigns.public != nil {
		mux.HandleFunc("GET /feed", p.serveFeed)
	}
	mux.Handle("/-/", forOperators(p.controlHandler()))
	if p.inbox != nil {
		mux.HandleFunc("GET /demo/inbox", p.inbox)
	}
	if p.state.Load().conf.Console.Address == "" {
		mux.Handle("/", forOperators(p.console))
	}
	return mux
}

func answer(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n")
}

func (p *program) serveLive(w http.ResponseWriter, _ *http.Request) {
	if !p.alive() {
		answer(w, http.StatusServiceUnavailable, "an accept loop does not answer")
		return
	}
	answer(w, http.StatusOK, "ok")
}

func (p *program) serveReady(w http.ResponseWriter, _ *http.Request) {
	if why := p.unready.Load(); why != nil {
		answer(w, http.StatusServiceUnavailable, *why)
		return
	}
	answer(w, http.StatusOK, "ready")
}

func (p *program) serveMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	p.writeMetrics(w)
}

// writeGauges writes the metrics for the state of this program.
func (p *program) writeGauges(w io.Writer) {
	s := p.state.Load()
	metrics.WriteGaugeUint64(w, "sluice_sessions_active", uint64(p.server.Sessions()))
	metrics.WriteGaugeUint64(w, "sluice_unpack_memory_bytes_in_use", uint64(p.unpacking.Held()))
	metrics.WriteGaugeUint64(w, "sluice_sessions_max", uint64(s.conf.Limits.Sessions))
	ok := uint64(0)
	if p.reloadOK.Load() {
		ok = 1
	}
	metrics.WriteGaugeUint64(w, "sluice_config_last_reload_success", ok)
	metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_config_info{hash=%q}", s.conf.Hash), 1)
	metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_config_shared_info{hash=%q}", s.conf.SharedHash), 1)
	metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_build_info{version=%q}", build().Version), 1)
	p.writeNameServers(w)
	s.conf.writeSigningGauges(w)
	writeEncryptionGauges(w, s.conf.Ciphers)
	p.pod.writeGauges(w)
	p.campaigns.writeGauges(w)
	p.writeLearnedGauges(w)
	p.writeStoreGauges(w)
	p.writeGuardGauges(w)
	p.shelving.writeGauges(w)
	p.plugins.WriteGauges(w)
	expiry := func(name string, c *x509.Certificate) {
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_tls_cert_expiry_timestamp_seconds{name=%q}", name), float64(c.NotAfter.Unix()))
	}
	for i, certs := range s.conf.Certificates {
		for j, c := range certs {
			name := s.conf.Listeners[i].Name
			if j > 0 {
				name = fmt.Sprintf("%s/%d", name, j)
			}
			expiry(name, c.Leaf)
		}
	}
	if read := s.conf.Cluster.RedisCertificate(); read != nil {
		if leaf := read().Leaf; leaf != nil {
			expiry("cluster/redis", leaf)
		}
	}
	for _, r := range s.conf.Policy.Routes() {
		if r.ClientCert != nil {
			expiry("route/"+r.Name, r.ClientCert.Leaf)
		}
	}
}

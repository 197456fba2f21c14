package daemon

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"sluice/daemon/assemble"
	"sluice/internal/cpulimit"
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
	// WebWriteWait limits how long an answer may take. Slow pages wait for stores or a mail server.
	WebWriteWait = 60 * time.Second
	webIdle      = 60 * time.Second
	// webHeader is the largest header of a request: 1 MiB, like its body. net/http refuses more
	// with a bare 431, so this is above the console's limit for URLs, which it explains.
	webHeader = 1 << 20
	// webStop is how long a stop waits for requests in progress: 1 s.
	webStop = time.Second
)

// serveWeb serves HTTP on the sockets with this name. It logs errors of clients at the given level.
func (p *Proxy) serveWeb(name string, handler http.Handler, level slog.Level) *webServer {
	s := &webServer{http: http.Server{
		Handler: handler, ReadHeaderTimeout: webHeaderWait, ReadTimeout: webReadWait, WriteTimeout: WebWriteWait,
		IdleTimeout: webIdle, MaxHeaderBytes: webHeader, ErrorLog: slog.NewLogLogger(p.log.Handler(), level),
		ConnContext: withClient,
	}}
	for _, socket := range p.sockets {
		if socket.Name != name || !p.site.Config().IsWebSocket(name) {
			continue
		}
		var l net.Listener = socket
		if certificate := p.certificates.tls[name]; certificate != nil {
			if p.site.Config().Console.TLS.ACME && name == assemble.ConsoleSocket {
				l = heldListener{l, p.certificates.looked}
			}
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

func (p *Proxy) adminHandler() http.Handler {
	mux, gate := http.NewServeMux(), adminGate{p.site}
	mux.HandleFunc("GET /livez", p.serveLive)
	mux.HandleFunc("GET /readyz", p.serveReady)
	mux.HandleFunc("GET /metrics", p.serveMetrics)
	mux.HandleFunc("GET /limits", p.reports.serveLimits)
	mux.Handle("POST /-/reports", gate.forReporters(oneByOne(p.reports.serveReport)))
	if c := p.reports.campaigns; c != nil && c.public != nil {
		mux.HandleFunc("GET /feed", p.reports.serveFeed)
	}
	mux.Handle("GET /-/status", gate.forMonitors(p.status.summarise))
	mux.Handle("/-/", gate.forOperators(p.controlHandler()))
	if p.options.Inbox != nil {
		mux.HandleFunc("GET /demo/inbox", p.options.Inbox)
	}
	if p.site.Config().Console.Address == "" {
		mux.Handle("/", forThisHost(p.console)) // it has its own sign-in
	}
	return mux
}

func answer(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n")
}

func (p *Proxy) serveLive(w http.ResponseWriter, _ *http.Request) {
	if !p.alive() {
		answer(w, http.StatusServiceUnavailable, "an accept loop does not answer")
		return
	}
	if !p.stopping.Load() && wantsRestart(cpulimit.CountStuck(), time.Since(p.began)) {
		answer(w, http.StatusServiceUnavailable, "a scan does not end")
		return
	}
	answer(w, http.StatusOK, "ok")
}

func (ph *phase) serveReady(w http.ResponseWriter, _ *http.Request) {
	if why := ph.unready.Load(); why != nil {
		answer(w, http.StatusServiceUnavailable, *why)
		return
	}
	answer(w, http.StatusOK, "ready")
}

func (p *Proxy) serveMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	p.writeMetrics(w)
}

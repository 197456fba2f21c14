package console

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"sluice/internal/tenant/provision"
)

// A server finds the endpoint of a request and who has sent it, checks the role and the size, and writes the handler's
// result as a page or as JSON.
type server struct {
	*needs
	setup    *setup
	rights   *rights
	sessions *sessions
	turns    *turns
	log      *logs

	subjects    []webSubject
	subjectOf   map[string]*webSubject // by the names of its templates
	large, long chan struct{}          // see awaitTurn
}

// newHandler returns the handler of all requests to some subjects. A page of one may answer with a template of another.
func newHandler(from *core, subjects ...webSubject) http.Handler {
	c := newServer(from, append([]webSubject{failures}, subjects...))
	var endpoints []endpoint
	for _, s := range subjects {
		endpoints = append(endpoints, s.Endpoints...)
	}
	return c.routes(endpoints)
}

func newServer(from *core, subjects []webSubject) *server {
	c := &server{needs: from.setup.needs, setup: from.setup, rights: from.rights, sessions: from.sessions, turns: from.turns, log: from.log}
	c.large, c.long = make(chan struct{}, 1), make(chan struct{}, maxLong)
	c.subjects, c.subjectOf = subjects, map[string]*webSubject{}
	for i, s := range subjects {
		if s.Templates == nil {
			continue
		}
		for _, name := range s.Templates.names {
			if c.subjectOf[name] != nil {
				panic("two subjects have the template " + name)
			}
			c.subjectOf[name] = &subjects[i]
		}
	}
	return c
}

// A call is one request to a handler.
type call struct {
	*http.Request
	w    http.ResponseWriter
	who  *person          // nil: not signed in
	json bool             // from a program
	once provision.Result // what only this answer shows
	// refused is true once the trail has a line about a change that the visitor may not make.
	refused bool
	// takeTurn waits until the request may be a large one, unless it has done so before. See awaitTurn.
	takeTurn func() error
}

// form returns a field of a form. Programs send JSON: see input.
func (q *call) form(name string) string { return strings.TrimSpace(q.PostForm.Get(name)) }

const brokenForm = "This form cannot be read. Open the page again."

// routes returns the handler of all requests.
func (c *server) routes(endpoints []endpoint) http.Handler {
	mux := http.NewServeMux()
	for i := range endpoints {
		e := &endpoints[i]
		if e.page != "" {
			mux.HandleFunc(e.method+" "+e.path, func(w http.ResponseWriter, r *http.Request) { c.answer(e, w, r, false) })
		}
		if e.api {
			mux.HandleFunc(e.method+" "+apiPath+e.path, func(w http.ResponseWriter, r *http.Request) { c.answer(e, w, r, true) })
		}
	}
	mux.HandleFunc("GET /static/{version}/{file}", serveStatic)
	mux.HandleFunc("GET "+brandPath+"{kind}/{version}", c.serveBrand)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		c.fail(w, &call{Request: r, w: w, who: c.sessions.whoAsks(r), json: strings.HasPrefix(r.URL.Path, apiPath)}, errNotFound)
	})
	crossing := http.NewCrossOriginProtection()
	if err := crossing.AddTrustedOrigin(c.conf.URL); err != nil {
		panic(err) // the URL was checked with the configuration
	}
	return withHeaders(crossing.Handler(withGroupPaths(mux)))
}

// contentPolicy lets pages load files only from the console itself, and forbids inline scripts.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func withHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentPolicy)
		// Links contain secrets. Pages set "same-origin" instead (frame.html): with "no-referrer",
		// browsers do not even tell us where a form comes from, and over plain HTTP nothing else
		// proves that it is ours.
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")
		r.Body = http.MaxBytesReader(w, r.Body, bodyLimit(r))
		next.ServeHTTP(w, r)
	})
}

// answer answers a request to an endpoint, as a page or as JSON.
func (c *server) answer(e *endpoint, w http.ResponseWriter, r *http.Request, asJSON bool) {
	c.setup.resolver.Refresh()
	q := &call{Request: r, w: w, who: c.sessions.whoAsks(r), json: asJSON}
	result, err := c.result(e, q)
	c.log.logRefusedRequest(e, q, err)
	to, redirects := result.(redirect)
	file, downloads := result.(download)
	page := e.page
	if own, is := result.(ownTemplate); is {
		page = own.Template()
	}
	switch {
	case err != nil && result != nil && !redirects && !asJSON: // the page shows what was typed, to correct it
		c.writePage(q, page, c.log.failureOf(err).Status, result)
	case err != nil:
		c.fail(w, q, c.log.failureOf(err))
	case redirects:
		to.write(w, r)
	case downloads:
		file.write(c, q)
	case asJSON:
		writeJSON(w, http.StatusOK, result)
	default:
		c.writePage(q, page, http.StatusOK, result)
	}
}

func (c *server) result(e *endpoint, q *call) (any, error) {
	switch have := q.who.highest(); {
	case have == nobody && e.least > nobody:
		return nil, errSignIn
	case have < e.least:
		return nil, errNotFound
	}
	if err := c.checkComplete(e); err != nil {
		return nil, err
	}
	if err := checkSize(q.Request); err != nil {
		return nil, err
	}
	done, err := c.awaitTurn(e, q)
	defer done()
	if err != nil {
		return nil, err
	}
	if !q.json {
		if err := q.ParseForm(); err != nil { // not ParseMultipartForm, which writes large files to disk
			return nil, bodyError(err, brokenForm)
		}
	}
	return e.serve(q)
}

func (c *server) fail(w http.ResponseWriter, q *call, f *failure) {
	switch {
	case q.json:
		writeJSON(w, f.Status, f)
	case f == errSignIn:
		c.sessions.loginFor(q.Request).write(w, q.Request)
	default:
		c.writePage(q, "failure", f.Status, f)
	}
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	text, ready := v.(json.RawMessage)
	if !ready {
		var err error
		if text, err = json.Marshal(v); err != nil {
			panic(err) // only for types that JSON cannot represent
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(text) // fails if the client has gone
}

func (c *server) writePage(q *call, name string, status int, data any) {
	var out bytes.Buffer
	v := c.newView(q, name, data)
	s, whole := c.subjectOf[name], any(v)
	if s.View != nil {
		whole = s.View(v)
	}
	if err := s.Templates.parsed[v.lang]()[name].ExecuteTemplate(&out, "frame", whole); err != nil {
		c.conf.Log.Error("page not written", "page", name, "class", classOf(err))
		http.Error(q.w, errOurs.Text, http.StatusServiceUnavailable)
		return
	}
	q.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	q.w.WriteHeader(status)
	_, _ = out.WriteTo(q.w) // fails if the client has gone
}

// checkComplete returns errIncomplete for a page that shows people's changes, if they may be
// missing. It would show empty lists and the file's settings, as if nobody had changed anything.
func (c *server) checkComplete(e *endpoint) error {
	shows := e.method == http.MethodGet && (strings.HasSuffix(e.path, "/{owner}") || e.path == "/changes") ||
		strings.HasPrefix(e.path, tenantsPath) || strings.HasPrefix(e.path, "/domains") || e.path == checklistPath || e.path == protectionPath
	if shows && c.site.Incomplete() {
		return errIncomplete
	}
	return nil
}

var errIncomplete = &failure{
	Status: http.StatusServiceUnavailable,
	Text:   "What people have changed cannot be read at present, as no store answers. Try again in a minute.",
}

// A redirect is an answer that leads to another page.
type redirect string

func (to redirect) write(w http.ResponseWriter, r *http.Request) {
	http.Redirect(w, r, string(to), http.StatusSeeOther)
}

// allowTime lets an answer take longer than the server's limit for all answers.
func (q *call) allowTime(d time.Duration) {
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(d)) // fails if there is no limit
}

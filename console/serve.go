package console

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"sluice/internal/tenant/provision"
)

// An endpoint is one kind of request.
type endpoint struct {
	method, path string
	// serve returns the data for the page, which is also the JSON. It checks the visitor's rights
	// for the owner.
	serve func(*Console, *call) (any, error)
	least role   // the lowest role for which it exists
	page  string // the template; empty: for programs only
	api   bool   // programs may use it
}

var endpoints = []endpoint{
	{"GET", "/{$}", (*Console).home, user, "none", false},
	{"GET", "/login", (*Console).login, nobody, "login", false},
	{"POST", "/login", (*Console).sendLink, nobody, "login", false},
	{"GET", "/login/{link}", (*Console).signIn, nobody, "none", false},
	{"GET", oidcPath, (*Console).finishSignOn, nobody, "login", false},
	{"GET", oidcPath + "/{tenant}", (*Console).finishSignOn, nobody, "login", false},
	{"POST", "/logout", (*Console).signOut, nobody, "none", false},
	{"GET", enrolLinkPath + "{link}", (*Console).openEnrolLink, nobody, "none", false},
	{"GET", factorPath, (*Console).showFactor, user, "factor", false},
	{"POST", factorPath, (*Console).changeFactor, user, "factor", false},
	{"POST", factorPath + "/staff", (*Console).changeStaffFactor, admin, "factor", true},
	{"GET", "/e/{id}", (*Console).explainRefusal, nobody, "sender", false},
	{"GET", "/q/{link}", (*Console).askRelease, nobody, "release", false},
	{"POST", "/q/{link}", (*Console).doRelease, nobody, "release", false},
	{"GET", "/q/{act}/{link}", (*Console).askRelease, nobody, "release", false},
	{"POST", "/q/{act}/{link}", (*Console).doRelease, nobody, "release", false},

	{"GET", "/mail", (*Console).findMail, user, "mail", true},
	{"POST", "/mail", (*Console).findPasted, user, "mail", true},
	{"POST", "/mail/review", (*Console).reviewMail, user, "", true},
	{"GET", "/mail/{id}", (*Console).story, user, "story", true},
	{"POST", "/mail/{id}", (*Console).letThrough, user, "story", false},
	{"POST", "/mail/{id}/report", (*Console).reportStory, user, "story", true},
	{"POST", "/mail/{id}/appeal", (*Console).appealStory, helpdesk, "story", true},
	{"GET", "/quarantine", (*Console).listHeld, user, "quarantine", true},
	{"POST", "/quarantine", (*Console).treatChosen, user, "quarantine", true},
	{"GET", "/quarantine/{id}", (*Console).showHeld, user, "held", true},
	{"POST", "/quarantine/{id}/{act}", (*Console).treatHeld, user, "held", true},
	{"GET", "/quarantine/{id}/message", (*Console).downloadMessage, user, "none", true},
	{"GET", "/copies", (*Console).listHeld, user, "quarantine", true},
	{"GET", "/copies/{id}", (*Console).showHeld, user, "held", true},
	{"GET", "/copies/{id}/message", (*Console).downloadMessage, user, "none", true},
	{"POST", "/copies/restore", (*Console).restoreCopies, user, "restore", true},
	{"GET", "/waiting", (*Console).listHeld, user, "quarantine", true},
	{"GET", "/waiting/{id}", (*Console).showHeld, user, "held", true},
	{"GET", "/waiting/{id}/message", (*Console).downloadMessage, user, "none", true},
	{"GET", "/vault/{mailbox}", (*Console).askErasure, admin, "erase", false},
	{"POST", "/vault/{mailbox}", (*Console).erase, admin, "erase", false},
	{"DELETE", "/vault/{mailbox}", (*Console).erase, admin, "", true},
	{"POST", "/vault/{mailbox}/pass", (*Console).passOn, admin, "erase", true},
	{"DELETE", "/vault/entries/{id}", (*Console).dropEntry, operator, "", true},
	{"POST", "/vault/care", (*Console).careForVault, operator, "", true},
	{"GET", "/lists", (*Console).ownLists, user, "none", false},
	{"GET", "/lists/{owner}", (*Console).showLists, user, "lists", true},
	{"POST", "/lists/{owner}", (*Console).changeLists, user, "lists", true},
	{"GET", rulesPath, (*Console).ownRules, admin, "none", false},
	{"GET", rulesPath + "/{owner}", (*Console).showRules, admin, "rules", false},
	{"POST", rulesPath + "/{owner}", (*Console).changeRules, admin, "rules", false},
	{"GET", mailboxesPath, (*Console).ownMailboxes, helpdesk, "none", false},
	{"GET", mailboxesPath + "/{owner}", (*Console).showMailboxes, helpdesk, "mailboxes", true},
	{"POST", mailboxesPath + "/{owner}", (*Console).changeMailboxes, helpdesk, "mailboxes", true},
	{"PUT", mailboxesPath + "/{owner}", (*Console).replaceMailboxes, helpdesk, "", true},
	{"GET", mailboxesPath + "/{owner}" + questionsPath, (*Console).showQuestions, helpdesk, "questions", true},
	{"POST", mailboxesPath + "/{owner}" + questionsPath, (*Console).answerQuestions, helpdesk, "questions", true},
	{"POST", mailboxesPath + "/{owner}/sync", (*Console).syncMailboxes, helpdesk, "", true},
	{"GET", "/settings", (*Console).ownSettings, user, "none", false},
	{"GET", "/settings/{owner}", (*Console).showSettings, user, "settings", true},
	{"POST", "/settings/{owner}", (*Console).fillSettings, user, "settings", false},
	{"PATCH", "/settings/{owner}", (*Console).patchSettings, user, "", true},
	{"POST", "/settings/{owner}/aliases", (*Console).addAliases, admin, "", true},
	{"GET", "/settings/{owner}/advanced", (*Console).showAdvanced, admin, "advanced", false},
	{"POST", "/settings/{owner}/advanced", (*Console).changeAdvanced, admin, "advanced", false},
	{"POST", "/what-if", (*Console).whatIf, user, "", true},
	{"GET", reportsPath, (*Console).listReports, user, "report", true},
	{"GET", reportsPath + "/{id}", (*Console).showOneReport, user, "reportdetails", true},
	{"POST", reportsPath + "/{id}", (*Console).undoReport, user, "report", false},
	{"DELETE", reportsPath + "/{id}", (*Console).undoReport, user, "", true},
	{"POST", reportsPath + "/{id}/reject", (*Console).rejectCopies, operator, "report", true},
	{"POST", reportsPath, (*Console).takeReport, user, "report", true},
	{"GET", learningPath, (*Console).showLearning, admin, "learning", false},
	{"POST", learningPath, (*Console).takeUpload, admin, "learning", true},
	{"GET", overviewPath, (*Console).showOverview, admin, "overview", true},
	{"POST", "/summary/{owner}", (*Console).switchSummary, admin, "overview", true},
	{"GET", hoursPath, (*Console).showHours, admin, "overview", false},
	{"GET", usagePath, (*Console).showUsage, admin, "overview", true},
	{"GET", "/changes", (*Console).listChanges, user, "changes", true},
	{"POST", "/changes", (*Console).undo, user, "changes", false},
	{"GET", suspensionsPath, (*Console).listSuspensions, admin, "suspensions", true},
	{"POST", suspensionsPath, (*Console).resumeSender, admin, "suspensions", false},
	{"DELETE", suspensionsPath + "/{address}", (*Console).resumeSender, admin, "", true},
	{"GET", tenantsPath, (*Console).listTenants, operator, "tenants", true},
	{"POST", tenantsPath, (*Console).addTenant, operator, "tenants", false},
	{"GET", tenantsPath + "/{name}", (*Console).showTenant, operator, "tenant", true},
	{"PUT", tenantsPath + "/{name}", (*Console).putTenant, operator, "", true},
	{"POST", tenantsPath + "/{name}", (*Console).deleteTenant, operator, "tenant", false},
	{"DELETE", tenantsPath + "/{name}", (*Console).deleteTenant, operator, "", true},
	{"GET", "/domains", (*Console).openDomain, admin, "none", false},
	{"GET", "/domains/{domain}", (*Console).showDomain, admin, "domain", true},
	{"POST", "/domains/{domain}", (*Console).changeDomain, admin, "domain", false},
	{"POST", "/sign-in-links", (*Console).makeSignInLink, operator, "", true},
	{"GET", "/status", (*Console).status, operator, "status", true},
	{"GET", checklistPath, (*Console).showChecklist, operator, "status", true},
	{"POST", checklistPath, (*Console).workChecklist, operator, "status", true},
	{"POST", protectionPath, (*Console).switchProtection, operator, "status", true},
	{"POST", forwardingPath, (*Console).allowForwarding, operator, "story", true},
	{"GET", "/openapi.json", (*Console).openAPI, nobody, "", true},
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
func (c *Console) routes() http.Handler {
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
		c.fail(w, &call{Request: r, w: w, who: c.whoAsks(r), json: strings.HasPrefix(r.URL.Path, apiPath)}, errNotFound)
	})
	crossing := http.NewCrossOriginProtection()
	if err := crossing.AddTrustedOrigin(c.URL); err != nil {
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
func (c *Console) answer(e *endpoint, w http.ResponseWriter, r *http.Request, asJSON bool) {
	c.resolver.Refresh()
	q := &call{Request: r, w: w, who: c.whoAsks(r), json: asJSON}
	result, err := c.result(e, q)
	c.logRefusedRequest(e, q, err)
	to, redirects := result.(redirect)
	file, downloads := result.(download)
	page := e.page
	if own, is := result.(ownTemplate); is {
		page = own.Template()
	}
	switch {
	case err != nil && result != nil && !redirects && !asJSON: // the page shows what was typed, to correct it
		c.writePage(q, page, c.failureOf(err).Status, result)
	case err != nil:
		c.fail(w, q, c.failureOf(err))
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

func (c *Console) result(e *endpoint, q *call) (any, error) {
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
	return e.serve(c, q)
}

func (c *Console) fail(w http.ResponseWriter, q *call, f *failure) {
	switch {
	case q.json:
		writeJSON(w, f.Status, f)
	case f == errSignIn:
		c.loginFor(q.Request).write(w, q.Request)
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

func (c *Console) writePage(q *call, name string, status int, data any) {
	var out bytes.Buffer
	v := c.newView(q, name, data)
	if err := pages[v.lang]()[name].ExecuteTemplate(&out, "frame", v); err != nil {
		c.Log.Error("page not written", "page", name, "class", classOf(err))
		http.Error(q.w, errOurs.Text, http.StatusServiceUnavailable)
		return
	}
	q.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	q.w.WriteHeader(status)
	_, _ = out.WriteTo(q.w) // fails if the client has gone
}

// checkComplete returns errIncomplete for a page that shows people's changes, if they may be
// missing. It would show empty lists and the file's settings, as if nobody had changed anything.
func (c *Console) checkComplete(e *endpoint) error {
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

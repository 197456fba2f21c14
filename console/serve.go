package console

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"sluice/internal/tenant/provision"
	"sluice/internal/ui/language"
)

// apiPath is the prefix of the paths at which programs get the data of pages as JSON.
const apiPath = "/api/v1"

// maxBody is the largest request: 1 MiB, enough for a pasted bounce with the message in it, or
// 20,000 list entries.
const maxBody = 1 << 20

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

// A failure is an error to be shown to people and programs.
type failure struct {
	Status int    `json:"-"`
	Text   string `json:"error"`
	Field  string `json:"field,omitempty"` // the wrong field of the input
	About  string `json:"-"`               // "link" or "message": the page adds advice about it
	Proof  *proof `json:"proof,omitempty"` // the record that would prove a domain

	forRights bool // the input is wrong only for this visitor
}

func (f *failure) Error() string { return f.Text }

func badInput(field, text string) error {
	return &failure{Status: http.StatusBadRequest, Text: text, Field: field}
}

// lackOfRights is badInput for what somebody with more rights could save.
func lackOfRights(field, text string) error {
	return &failure{Status: http.StatusBadRequest, Text: text, Field: field, forRights: true}
}

var (
	errSignIn       = &failure{Status: http.StatusUnauthorized, Text: "Sign in first."}
	errForbidden    = &failure{Status: http.StatusForbidden, Text: "You can see this, but not change it."}
	errNotFound     = &failure{Status: http.StatusNotFound, Text: "There is nothing here."}
	errOldLink      = &failure{Status: http.StatusNotFound, Text: "This link no longer works.", About: "link"}
	errNotHeld      = &failure{Status: http.StatusNotFound, Text: "This message is no longer held.", About: "link"}
	errForgotten    = &failure{Status: http.StatusNotFound, Text: "We know nothing about this message.", About: "message"}
	errMaybeThere   = &failure{Status: http.StatusServiceUnavailable, Text: "Not all pods and stores answer, and this message may be known to another. Try again in a minute."}
	errMaybeHeld    = &failure{Status: http.StatusServiceUnavailable, Text: "This message cannot be looked up right now, and nothing was changed. Try again later."}
	errChangedAgain = &failure{Status: http.StatusBadRequest, Text: "Somebody has changed this again since. Undo that change first."}
	errNotSaved     = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as no store has confirmed it. Nothing was changed. Try again in a minute."}
	errOursNotSaved = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as something went wrong here. Nothing was changed. Try again in a minute."}
	errOurs         = &failure{Status: http.StatusServiceUnavailable, Text: "Something went wrong here, and nothing was changed. Try again in a minute."}
	errNext         = &failure{Status: http.StatusBadRequest, Text: "This page is too old. Begin again with the first one.", Field: "next"}
)

// failureOf returns what to show for an error. Anything but a *failure is our fault, and logged.
func (c *Console) failureOf(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	c.Log.Error("console request failed", "class", classOf(err))
	return errOurs
}

// classOf returns the type of an error, for the log, as its text may quote an address or a subject.
func classOf(err error) string {
	for next := err; next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return fmt.Sprintf("%T", err)
}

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
	switch result.(type) {
	case *importPage:
		page = "import"
	case *table:
		page = "table"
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

// description describes the API. It is written by hand; tests compare each answer with it.
//
//go:embed openapi.json
var description []byte

func (c *Console) openAPI(*call) (any, error) { return json.RawMessage(description), nil }

//go:embed pages
var pageFiles embed.FS

// pages are the templates by language and name, each within the frame.
var pages = func() map[*language.Language]func() map[string]*template.Template {
	all := map[*language.Language]func() map[string]*template.Template{}
	for _, l := range append([]*language.Language{language.Staff}, language.All...) {
		all[l] = sync.OnceValue(func() map[string]*template.Template { return parsePages(l) })
	}
	return all
}()

func parsePages(l *language.Language) map[string]*template.Template {
	frame := template.Must(template.New("").Funcs(funcsFor(l)).ParseFS(pageFiles, "pages/frame.html", "pages/banned.html", "pages/evidence.html"))
	files, err := pageFiles.ReadDir("pages")
	if err != nil {
		panic(err) // they are embedded
	}
	all := map[string]*template.Template{}
	for _, f := range files {
		all[strings.TrimSuffix(f.Name(), ".html")] = template.Must(template.Must(frame.Clone()).ParseFS(pageFiles, "pages/"+f.Name()))
	}
	return all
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

// ownerPath returns the path of an owner's lists or settings.
func ownerPath(page, owner string) string { return page + "/" + url.PathEscape(owner) }

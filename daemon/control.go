package daemon

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"sluice/config"
	"sluice/config/tenant/audit"
)

// controlHandler answers the requests of commands such as "sluice reload".
func (p *Proxy) controlHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /-/reload", p.serveReload)
	mux.HandleFunc("GET /-/cluster", func(w http.ResponseWriter, _ *http.Request) { answerJSON(w, p.pod.status(p.unready.Load() == nil)) })
	mux.HandleFunc("GET /-/lists", p.lists.serveLists)
	mux.HandleFunc("POST /-/lists", p.lists.serveListAdd)
	mux.HandleFunc("DELETE /-/lists", p.lists.serveListRemove)
	mux.HandleFunc("GET /-/explain", p.senders.serveExplain)
	mux.HandleFunc("/-/api/v1/", p.console.serveAPI)
	mux.HandleFunc("POST /-/console", p.console.serveSignIn)
	mux.HandleFunc("GET /-/settings", withRecords(p.site, p.console.serveSettings))
	mux.HandleFunc("GET /-/excerpt", withRecords(p.site, func(w http.ResponseWriter, _ *http.Request) { answerJSON(w, p.site.Excerpt()) }))
	mux.HandleFunc("POST /-/confirm", p.stores.serveConfirm)
	mux.HandleFunc("POST /-/learn", p.teacher.serveLesson)
	mux.HandleFunc("POST /-/forget", p.senders.serveForget)
	mux.HandleFunc("GET /-/examined", p.shelving.serveExamined)
	return mux
}

func answerJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_ = json.NewEncoder(w).Encode(value) // fails if the client has gone
}

func (p *Proxy) serveReload(w http.ResponseWriter, r *http.Request) {
	before := p.site.Config().Hash
	hash, err := p.reload()
	if err != nil {
		answer(w, http.StatusConflict, err.Error())
		return
	}
	logCommand(p.site, r, audit.Change{Kind: "reload", Before: before, After: p.site.Config().Hash})
	answer(w, http.StatusOK, hash)
}

func (c *commandLists) serveLists(w http.ResponseWriter, _ *http.Request) {
	all, err := c.readLists()
	if err == nil && len(all) == 0 {
		err = c.keeper.checkRead()
	}
	if err != nil {
		answer(w, http.StatusServiceUnavailable, fmt.Sprintf("%v; %d entries that were read before stay in force", err, len(all)))
		return
	}
	answerJSON(w, append([]ListEntry{}, all...)) // [] if there is none
}

// defaultListTime is how long an entry of a list lasts by default.
const defaultListTime = "24h"

// serveListAdd adds an entry to a list. It reads list, entry and for from the URL or a form.
func (c *commandLists) serveListAdd(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, webHeader)
	if err := r.ParseForm(); err != nil {
		answer(w, http.StatusBadRequest, "the form cannot be read, or has more than 1 MiB")
		return
	}
	life, err := config.ParseDuration(cmp.Or(r.Form.Get("for"), defaultListTime))
	warning := ""
	if err == nil {
		var made []audit.Change
		warning, err = c.addTyped(audit.Collect(r.Context(), &made), r.Form.Get("list"), strings.TrimSpace(r.Form.Get("entry")), life)
		logCommand(c.site, r, made...)
	}
	if err != nil {
		answer(w, statusFor(err, http.StatusBadRequest), err.Error())
		return
	}
	c.log.Info("added to a list by command", "list", r.Form.Get("list"), "for", config.FormatDuration(life))
	answer(w, http.StatusOK, warning)
}

func (c *commandLists) serveListRemove(w http.ResponseWriter, r *http.Request) {
	var made []audit.Change
	err := c.removeTyped(audit.Collect(r.Context(), &made), strings.TrimSpace(r.URL.Query().Get("entry")))
	logCommand(c.site, r, made...)
	if err != nil {
		answer(w, statusFor(err, http.StatusNotFound), err.Error())
		return
	}
	c.log.Info("removed from a list by command")
	answer(w, http.StatusOK, "removed")
}

// A ClusterStatus has all pods as this process sees them.
type ClusterStatus struct {
	Node    string         `json:"node"` // this one's name
	Ready   bool           `json:"ready"`
	Members []MemberStatus `json:"members"` // this one first
	Entries *EntryCounts   `json:"entries"` // null: Redis does not answer, or has too many to count
}

type MemberStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"` // empty without a cluster, and during a hand-over
	State   string `json:"state"`
	Version string `json:"version"`
	Config  string `json:"config"`           // hash of the configuration
	Shared  string `json:"shared,omitempty"` // the same without the host's own settings
}

type EntryCounts struct {
	Greylist   int `json:"greylist"`
	Known      int `json:"known"`
	Reputation int `json:"reputation"`
	Registers  int `json:"registers"`
}

func (d *pod) status(ready bool) ClusterStatus {
	s := ClusterStatus{Ready: ready}
	for _, m := range d.Members() {
		s.Members = append(s.Members, MemberStatus{m.Name, m.Address, m.State.String(), m.Version, m.Config, m.Shared})
	}
	s.Node = s.Members[0].Name
	if n := d.Entries(); n != nil {
		s.Entries = &EntryCounts{n["greylist"], n["known"], n["reputation"], n["register"]}
	}
	return s
}

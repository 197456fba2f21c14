package console

import (
	"cmp"
	"log/slog"
	"net/http"
	"time"
)

// A Console serves the web pages for people and the API for programs.
type Console struct {
	Config
	needs
	plan        *plan // nil, but in the result of withPlan
	memo        *memo // nil, but in the result of withMemo
	handler     http.Handler
	links       *links
	probes      *probes
	senderPages chan struct{} // one element for each senderPage that is being made
	strangers   *strangerSearch
	reports     chan struct{} // one element for each report that is being read
	uploads     chan struct{} // the same for uploads of stored mail
	large, long chan struct{} // see awaitTurn
	shares      *shares
	erasures    chan struct{} // one element for each erasure in progress
}

// New returns a Console. Its Site, Mail and Book must not be replaced afterwards. Call Close when it is
// no longer needed.
func New(conf Config) *Console {
	if conf.Now == nil {
		conf.Now = time.Now
	}
	if conf.Tokens == nil {
		conf.Tokens = func() []Token { return nil }
	}
	conf.Log = cmp.Or(conf.Log, slog.Default())
	c := &Console{Config: conf, links: newLinks(), senderPages: make(chan struct{}, maxSenderPages), reports: make(chan struct{}, maxReports)}
	c.uploads = make(chan struct{}, maxUploads)
	c.large, c.long = make(chan struct{}, 1), make(chan struct{}, maxLong)
	c.probes, c.shares, c.strangers = new(probes), new(shares), new(strangerSearch)
	c.erasures = make(chan struct{}, maxErasures)
	c.needs = needsOf(c)
	c.handler = c.routes()
	return c
}

func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.handler.ServeHTTP(w, r) }

// Close ends the tests of the checklist, and waits for sign-in links that are being sent, for a minute at most.
func (c *Console) Close() {
	c.probes.close()
	c.links.running.Wait()
}

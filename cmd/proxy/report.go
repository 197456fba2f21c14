package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/scan"
	"sluice/console"
	"sluice/fingerprint"
	"sluice/internal/parse/mailfile"
	"sluice/policy"
	"sluice/reports"
)

// A reported is the result of a report.
type reported struct {
	File     string `json:"file,omitempty"`
	Campaign string `json:"campaign"` // empty: the message has too little text to be recognised
	State    string `json:"state"`
	Traced   bool   `json:"traced,omitempty"` // it is known who sent the message
}

// forReporters allows requests from this host, and from others if they have the token.
func (p *program) forReporters(h http.Handler) http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := string(p.state.Load().conf.Reports.Token)
		given, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		switch {
		case fromHere(r), token != "" && subtle.ConstantTimeCompare([]byte(given), []byte(token)) == 1:
			h.ServeHTTP(w, r)
		default:
			w.Header().Set("WWW-Authenticate", "Bearer")
			answer(w, http.StatusUnauthorized, "reports from other hosts need the token (reports.token)")
		}
	}))
}

const (
	// mostReading is the largest number of reports that are read at once: 4. A user who moves a thousand messages
	// to the Junk folder causes a thousand reports at the same time.
	mostReading = 4
	// reportWait is how long a report waits for its turn: 20 s.
	reportWait = 20 * time.Second
)

// oneByOne limits how many reports are read at once. The others wait.
func oneByOne(h http.HandlerFunc) http.HandlerFunc {
	reading := make(chan struct{}, mostReading)
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case reading <- struct{}{}:
			defer func() { <-reading }()
		case <-time.After(reportWait):
			w.Header().Set("Retry-After", "60")
			answer(w, http.StatusServiceUnavailable, "too many reports at once")
			return
		case <-r.Context().Done():
			return
		}
		// The time limits begin only now, not while the report waited.
		c := http.NewResponseController(w)
		_ = c.SetReadDeadline(time.Now().Add(webReadWait)) // a test's recorder has none
		_ = c.SetWriteDeadline(time.Now().Add(webWriteWait))
		h(w, r)
	}
}

// serveReport takes a report: a message, with as=spam or as=ham. undo=true takes it back.
// by=ADDRESS is the user who reports; without it the report is an operator's.
func (p *program) serveReport(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	as, by := q.Get("as"), q.Get("by")
	switch {
	case p.desk == nil:
		answer(w, http.StatusConflict, "fingerprint.memory is 0: nothing can be learned")
		return
	case as != "spam" && as != "ham":
		answer(w, http.StatusBadRequest, "want as=spam or as=ham")
		return
	}
	report := reports.Report{Ham: as == "ham", Undo: q.Get("undo") == "true"}
	if err := p.setReporter(&report, by); err != nil {
		answer(w, http.StatusBadRequest, "by: "+err.Error())
		return
	}
	most := int64(p.state.Load().conf.Limits.MaxMessage)
	traced, err := p.readReport(r.Context(), &report, http.MaxBytesReader(w, r.Body, 2*most)) // bounds reading beyond the limit
	if _, cut := errors.AsType[*http.MaxBytesError](err); cut || errors.Is(err, mailfile.ErrTooLarge) {
		answer(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("the message is larger than limits.max_message, %s", p.state.Load().conf.Limits.MaxMessage))
		return
	}
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	switch done, err := p.submitReport(r.Context(), report); {
	case errors.Is(err, errNoRoomForReport):
		answer(w, http.StatusInsufficientStorage, err.Error())
	case err != nil:
		answer(w, http.StatusServiceUnavailable, err.Error())
	default:
		answerJSON(w, reported{Campaign: done.Campaign, State: done.State, Traced: traced})
	}
}

// consoleReporter returns what takes the console's reports, or nil if nothing can be learned.
func (p *program) consoleReporter() console.Reporter {
	if p.campaigns == nil {
		return nil
	}
	return func(ctx context.Context, r console.Report) (console.Reported, error) {
		report := reports.Report{Ham: r.Ham, Undo: r.Undo}
		if err := p.setReporter(&report, r.By); err != nil {
			return console.Reported{}, err
		}
		if err := p.findReported(ctx, &report, r); err != nil {
			return console.Reported{}, err
		}
		return p.submitReport(ctx, report)
	}
}

// findReported adds to a report the message that the console names by its id, or has as a file.
func (p *program) findReported(ctx context.Context, report *reports.Report, r console.Report) error {
	if r.ID == "" {
		if _, err := p.readReport(ctx, report, bytes.NewReader(r.Message)); err != nil {
			return console.ErrUnreadable
		}
		return nil
	}
	switch err := p.desk.Recall(ctx, report, r.ID); {
	case errors.Is(err, reports.ErrSilent):
		return console.ErrPodSilent
	case err != nil:
		return console.ErrTooOld
	}
	return nil
}

// setReporter makes a report that of a user. If by is empty, it stays an operator's.
func (p *program) setReporter(r *reports.Report, by string) error {
	if by == "" {
		return nil
	}
	m, err := policy.ParseMailbox(by)
	if err != nil {
		return err
	}
	r.User, r.Tenant = m.Local+"@"+m.Domain, cmp.Or(p.state.Load().conf.Policy.Scope(m).Tenant, strings.ToLower(m.Domain))
	return nil
}

var errNoRoomForReport = errors.New("there is no room for it")

// submitReport enters a report and logs it. An error means that it is not saved.
func (p *program) submitReport(ctx context.Context, r reports.Report) (done console.Reported, err error) {
	id, state, result, err := p.desk.Submit(ctx, r)
	switch unread := p.keeper.checkRead(); {
	case unread != nil && result == reports.Unknown:
		return done, fmt.Errorf("not saved: %w, so the campaign may only be missing here", unread)
	case err != nil:
		return done, err
	case result == reports.Full:
		return done, errNoRoomForReport
	case result == reports.Failed:
		return done, p.keeper.explainDelay("not saved", errors.New(p.pod.redisFailure()))
	}
	as := "spam"
	if r.Ham {
		as = "ham"
	}
	p.log.Info("reported", "as", as, "undo", r.Undo, "campaign", id.String(), "state", state.String(), "result", string(result))
	done = console.Reported{State: state.String(), Result: string(result)}
	if id != 0 {
		done.Campaign = id.String()
	}
	return done, nil
}

// sketch returns the sketch of a reported message.
func (p *program) sketch(ctx context.Context, message []byte) (*fingerprint.Sketch, error) {
	s, err := assemble.NewSketcher(p.state.Load().conf.contentModule(), p.campaigns.Catalogue)
	if err != nil {
		return nil, err
	}
	if found := s.Sketch(ctx, message); found != nil {
		return found, nil
	}
	return nil, errors.New("the message cannot be read")
}

// readReport reads a message, and adds its sketch and its sender to a report. It is an error if
// there are several messages. traced reports whether the sender is known.
func (p *program) readReport(ctx context.Context, r *reports.Report, from io.Reader) (traced bool, err error) {
	conf := p.state.Load().conf
	content, err := mailfile.ReadOne(from, int(conf.Limits.MaxMessage))
	if err != nil {
		return false, scan.ExplainLimit(err)
	}
	if r.Sketch, err = p.sketch(ctx, content); err != nil {
		return false, err
	}
	return p.desk.Trace(ctx, r, content, conf.KnownSites), nil
}

type reportCommand struct {
	Files []string `arg:"" name:"file" help:"Messages (.eml, .msg, .emlx), mbox files, or folders and archives of them; - is standard input."`
	As    string   `required:"" enum:"spam,ham" help:"spam or ham."`
	Undo  bool     `help:"Take back what was reported, whoever has reported it."`
	By    string   `help:"User who says so: for what people move to their Junk folder. Without it an operator does, and that decides for everybody." placeholder:"ADDRESS"`
	adminFlags
}

// Help is printed below the flags.
func (*reportCommand) Help() string {
	return "Prints a JSON object a message: its file, the id of its campaign, and the state that has now:\n" +
		"refuse, score (it adds to the score), disputed (the same: somebody wants it) or none."
}

func (c *reportCommand) Run(a *app) error {
	var failed []error
	r := a.newMailReader("", maxReport)
	r.Good = c.As == "ham"
	err := r.ReadEach(c.Files, func(name string, content []byte) {
		if err := c.report(a, name, content); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", name, err))
		}
	})
	return errors.Join(append(failed, err)...)
}

// maxReport is the largest message that the command sends: 1 GiB. The running process has its own limit.
const maxReport = 1 << 30

// report reports one message and prints the result.
func (c *reportCommand) report(a *app, name string, content []byte) error {
	values := url.Values{"as": {c.As}}
	if c.Undo {
		values.Set("undo", "true")
	}
	if c.By != "" {
		values.Set("by", c.By)
	}
	body, err := c.ask(a, http.MethodPost, "/-/reports", values, bytes.NewReader(content))
	if err != nil {
		return err
	}
	var answer reported
	if err := json.Unmarshal([]byte(body), &answer); err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	answer.File = name
	return json.NewEncoder(a.stdout).Encode(answer)
}

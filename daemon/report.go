package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"sluice/config/tenant/audit"
	"sluice/console"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/reports"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/mail/mailfile"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/tracking"
)

// reporting takes reports of spam and ham: from the admin address, the console and mail.
type reporting struct {
	desk      *reports.Desk // nil if campaigns is
	campaigns *campaigns
	history   *tracking.Log
	keeper    *keeper
	modules   *modules
	site      *site.Site
	pod       *pod
	phase     *phase
	log       *slog.Logger
}

func openReports(campaigns *campaigns, origins *origin.Memory, history *tracking.Log, keeper *keeper, modules *modules, here *site.Site, pod *pod, phase *phase, log *slog.Logger) (*reporting, service) {
	rp := &reporting{nil, campaigns, history, keeper, modules, here, pod, phase, log}
	if campaigns == nil {
		return rp, service{}
	}
	own := pod.reportKeys()
	c := reports.Config{Memory: pod, Seed: own[0].Seed, Now: time.Now, Heard: rp.countReport, Catalogue: campaigns.Catalogue, Records: pod.reports, Origins: origins}
	if keeper != nil {
		c.Archive = keeper.registers
		keeper.accept = func(keys []reports.Keys) { rp.desk.Accept(keys...) }
	}
	rp.desk = reports.New(c)
	rp.desk.Accept(own...)
	return rp, service{start: func(context.Context) { rp.desk.Renew() }, run: phase.whileServing(rp.desk.Run)}
}

// reportKeys returns the keys of reports for each secret.
func (d *pod) reportKeys() (own []reports.Keys) {
	voters := d.Keys(reports.VotersPurpose)
	for i, key := range d.Keys(seedPurpose) {
		own = append(own, reports.Keys{Seed: fingerprint.Seed(key[:]), Voters: voters[i]})
	}
	return own
}

// A Reported is the result of a report.
type Reported struct {
	File     string `json:"file,omitempty"`
	Campaign string `json:"campaign"` // empty: the message has too little text to be recognised
	State    string `json:"state"`
	Traced   bool   `json:"traced,omitempty"` // it is known who sent the message
	ID       string `json:"id,omitempty"`     // of the report
	Result   string `json:"result"`           // as in console.Reported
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
		_ = c.SetWriteDeadline(time.Now().Add(WebWriteWait))
		h(w, r)
	}
}

// Limits is the answer to GET /limits.
type Limits struct {
	MaxMessage int `json:"max_message"` // in octets
}

// serveLimits tells how large a report may be. That is no secret, as SMTP announces such a limit too.
func (rp *reporting) serveLimits(w http.ResponseWriter, _ *http.Request) {
	answerJSON(w, Limits{MaxMessage: int(rp.site.Config().Limits.MaxMessage)})
}

// serveReport takes a report: a message, with as=spam or as=ham. undo=true takes it back.
// by=ADDRESS is the user who reports; without it the report is an operator's. gentle=true is
// reports.Report.Gentle.
func (rp *reporting) serveReport(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	as, by := q.Get("as"), q.Get("by")
	switch {
	case rp.desk == nil:
		answer(w, http.StatusConflict, "fingerprint.memory is 0: nothing can be learned")
		return
	case as != "spam" && as != "ham":
		answer(w, http.StatusBadRequest, "want as=spam or as=ham")
		return
	case q.Has("gentle") && q.Get("gentle") != "true" && q.Get("gentle") != "false": // a slip must not reject mail
		answer(w, http.StatusBadRequest, "want gentle=true or gentle=false")
		return
	}
	report := reports.Report{Ham: as == "ham", Undo: q.Get("undo") == "true", Gentle: q.Get("gentle") == "true"}
	most := int64(rp.site.Config().Limits.MaxMessage)
	message, traced, err := rp.readReport(r.Context(), &report, http.MaxBytesReader(w, r.Body, 2*most)) // bounds reading beyond the limit
	if _, cut := errors.AsType[*http.MaxBytesError](err); cut || errors.Is(err, mailfile.ErrTooLarge) {
		answer(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("the message is larger than limits.max_message, %s", rp.site.Config().Limits.MaxMessage))
		return
	}
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	if by == "" {
		report.Staff = site.CommandName
	} else if !strings.Contains(by, "@") {
		by = completeLogin(rp.site, by, message)
	}
	if err := rp.setReporter(&report, by); err != nil {
		answer(w, http.StatusBadRequest, "by: "+err.Error())
		return
	}
	if by != "" && !report.Ham {
		report.To = findOtherRecipient(rp.site, report.User, rp.listRecipients(r.Context(), report.ID), message)
	}
	switch done, err := rp.submitReport(r.Context(), report); {
	case errors.Is(err, reported.ErrNoRoom):
		answer(w, http.StatusInsufficientStorage, err.Error()+"; raise cluster.memory")
	case err != nil:
		answer(w, http.StatusServiceUnavailable, err.Error())
	default:
		if by == "" { // it decides for everybody
			logCommand(rp.site, r, audit.Change{Kind: "report", Name: done.Campaign, After: describeDoing(as, report.Undo)})
		} else {
			noteMove(rp.pod)
		}
		answerJSON(w, Reported{Campaign: done.Campaign, State: done.State, Traced: traced, ID: done.ID, Result: done.Result})
	}
}

// setReporter makes a report that of a user. If by is empty, it stays an operator's.
func (rp *reporting) setReporter(r *reports.Report, by string) error {
	if by == "" {
		return nil
	}
	m, err := policy.ParseMailbox(by)
	if err != nil {
		return err
	}
	r.User, r.Tenant = m.Local+"@"+m.Domain, cmp.Or(rp.site.TenantOfMailbox(m), strings.ToLower(m.Domain))
	return nil
}

// explainResult returns the error for a result that is not in force, or nil.
func (rp *reporting) explainResult(result reports.Result) error {
	switch result {
	case reports.Full:
		return reported.ErrNoRoom
	case reports.Failed:
		return rp.keeper.explainDelay("not saved", errors.New(rp.pod.redisFailure()))
	}
	return nil
}

// checkRead returns an error while reports may be missing.
func (rp *reporting) checkRead(ctx context.Context) error {
	return cmp.Or(rp.keeper.checkRead(), rp.pod.pingRedis(ctx))
}

// submitReport enters a report and logs it. An error means that it is not saved.
func (rp *reporting) submitReport(ctx context.Context, r reports.Report) (done console.Reported, err error) {
	taken, err := rp.desk.Take(ctx, r)
	err = cmp.Or(err, rp.explainResult(taken.Result))
	switch unread := rp.keeper.checkRead(); {
	case unread != nil && taken.Result == reports.Unknown && taken.Record == nil:
		return done, fmt.Errorf("not saved: %w, so the campaign may only be missing here", unread)
	case err != nil, r.Neutral:
		return console.Reported{Record: taken.Record}, err
	}
	as := "spam"
	if r.Ham {
		as = "ham"
	}
	done = console.Reported{State: taken.State.String(), Result: string(taken.Result), Record: taken.Record}
	if taken.Record != nil {
		done.ID = taken.Record.ID
	}
	rp.log.Info("reported", "as", as, "undo", r.Undo, "campaign", taken.Campaign.String(), "state", done.State, "result", done.Result, "report", done.ID)
	if taken.Campaign != 0 {
		done.Campaign = taken.Campaign.String()
	}
	return done, nil
}

// sketch returns the sketch of a reported message.
func (rp *reporting) sketch(ctx context.Context, message []byte) (*fingerprint.Sketch, error) {
	s, err := assemble.NewSketcher(rp.modules.contentModule(rp.site.Config()), rp.campaigns.Catalogue)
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
func (rp *reporting) readReport(ctx context.Context, r *reports.Report, from io.Reader) (content []byte, traced bool, err error) {
	conf := rp.site.Config()
	content, err = mailfile.ReadOne(from, int(conf.Limits.MaxMessage))
	if err != nil {
		return nil, false, scan.ExplainLimit(err)
	}
	if r.Sketch, err = rp.sketch(ctx, content); err != nil {
		return nil, false, err
	}
	r.WithPath = func() *fingerprint.Sketch {
		s, _ := rp.sketch(ctx, append([]byte("Return-Path: <sender@invalid>\r\n"), content...)) // it has just been read
		return s
	}
	return content, rp.desk.Trace(ctx, r, content, conf.KnownSites), nil
}

// reportMailbox returns the destination of mail to report addresses and traps, or nil if none are set.
func (rp *reporting) reportMailbox(l site.Config) *stream.Local {
	at := l.ReportAddresses()
	if rp.desk == nil || at.Spam+at.Ham == "" && len(at.Traps) == 0 {
		return nil
	}
	return &stream.Local{
		// A report contains bad mail, but must be accepted anyway.
		Route: &policy.Route{Name: reportsRoute, Shadow: true},
		Takes: func(to policy.Mailbox) bool { return at.Takes(to.Local + "@" + to.Domain) },
		Open: func(s *filter.Session, from wire.Path, run *filter.Run) stream.Destination {
			trusted := filter.Within(l.Auth.Exempt, s.Address())
			return rp.desk.Mailbox(at, reports.Reporter{From: from, Trusted: trusted, Identities: run.Identities})
		},
	}
}

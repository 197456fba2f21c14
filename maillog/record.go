package maillog

import (
	"log/slog"
	"os"
	"slices"
	"strconv"
	"sync/atomic"

	"sluice/config"
	"sluice/filter/fuzzy"
	"sluice/policy"
	"sluice/stream"
)

// A Recorder logs finished transactions. It never waits for the reader of the log.
type Recorder struct {
	lines   *Ring
	format  string // json, logfmt, postfix
	name    string // of the program, for postfix
	pod     string
	pid     string
	key     []byte
	privacy atomic.Pointer[Privacy]
}

// New returns a Recorder. Call SetPrivacy before Record. key is the default key for pseudonyms.
func New(lines *Ring, c config.Log, key []byte) *Recorder {
	pod, err := os.Hostname()
	if err != nil {
		pod = "localhost"
	}
	return &Recorder{lines: lines, format: c.Format, name: c.SyslogName, pod: pod, pid: strconv.Itoa(os.Getpid()), key: key}
}

// SetPrivacy replaces the settings for addresses.
func (r *Recorder) SetPrivacy(c config.Privacy) { r.privacy.Store(NewPrivacy(c, r.key)) }

// Privacy returns the current settings for addresses.
func (r *Recorder) Privacy() *Privacy { return r.privacy.Load() }

// Record logs a transaction, or a session without one.
func (r *Recorder) Record(rec *stream.Record) {
	l := getLine()
	l.b = r.append(l.b, rec)
	r.lines.put(l)
}

// append appends the line, or lines, for a record.
func (r *Recorder) append(b []byte, rec *stream.Record) []byte {
	p := r.privacy.Load()
	if r.format == "postfix" {
		return r.appendPostfix(b, rec, p)
	}
	w := fieldWriter{b: b, json: r.format == "json"}
	r.fields(&w, rec, p)
	return w.b
}

// NewLogger returns the logger for operational lines, in JSON or as key=value.
func NewLogger(lines *Ring, c config.Log) *slog.Logger {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.Level)) // the configuration allows only valid words
	options := &slog.HandlerOptions{Level: level}
	if c.Format == "json" {
		return slog.New(slog.NewJSONHandler(lines, options))
	}
	return slog.New(slog.NewTextHandler(lines, options))
}

// textSpace is enough for a foreign text with every byte escaped as \xNN.
const textSpace = 4 * foreignOctets

func (r *Recorder) fields(w *fieldWriter, rec *stream.Record, p *Privacy) {
	message := "message"
	if rec.ID == "" {
		message = "session"
	}
	w.begin(rec.Time, message)
	text(w, "id", rec.ID)
	text(w, "session", rec.Session)
	text(w, "pod", r.pod)
	text(w, "config", rec.Config)
	text(w, "tenant", rec.Tenant)
	text(w, "relay", rec.Relay)
	senderFields(w, rec, p)
	verdictFields(w, rec, p)
	serverFields(w, rec, p)
	w.openMap("delays")
	w.milliseconds("connect", rec.Connect)
	w.milliseconds("scan", rec.Scan)
	w.milliseconds("upstream", rec.Server)
	w.milliseconds("own", rec.Own)
	w.milliseconds("total", rec.Total)
	w.closeMap()
	w.end()
}

func senderFields(w *fieldWriter, rec *stream.Record, p *Privacy) {
	var space [textSpace]byte
	text(w, "peer", p.appendPeer(space[:0], rec.Peer))
	text(w, "helo", p.appendHelo(space[:0], rec))
	text(w, "tls", rec.TLS)
	if rec.ID == "" {
		return
	}
	if p.level != "none" {
		text(w, "from", p.AppendAddress(space[:0], rec.From))
	}
	w.openList("rcpts")
	for i := range rec.Recipients {
		var to []byte
		// A malformed RCPT has no path, and "<>" would mean the null sender.
		if p.level != "none" && !rec.Recipients[i].To.IsNull() {
			to = p.AppendAddress(space[:0], rec.Recipients[i].To)
		}
		w.recipient(to, &rec.Recipients[i])
	}
	w.closeList()
	w.number("size", rec.Size)
}

func verdictFields(w *fieldWriter, rec *stream.Record, p *Privacy) {
	text(w, "verdict", string(rec.Verdict))
	text(w, "stage", rec.Stage)
	text(w, "rule", rec.Rule)
	w.decimal("score", rec.Score)
	w.decimal("threshold", rec.Threshold)
	w.truth("tagged", rec.Tagged)
	if len(rec.Findings) > 0 {
		w.openList("rules")
		for f := range decidingFirst(rec) {
			w.finding(f, p)
		}
		w.closeList()
	}
	text(w, "campaign", fuzzy.CampaignOf(rec.Findings))
	if len(rec.Engines) > 0 {
		w.openList("engines")
		for i := range rec.Engines {
			w.engine(&rec.Engines[i])
		}
		w.closeList()
	}
	listField(w, "forgiven", rec.Findings, func(f *policy.Finding) string {
		if f.Rule == policy.RuleForgiven {
			return f.Detail // the rule whose finding was ignored
		}
		return ""
	})
	listField(w, "unscanned", rec.Findings, func(f *policy.Finding) string {
		if f.Class == policy.Unscannable || f.Rule == f.Module+".failed" {
			return f.Module
		}
		return ""
	})
	if rec.Shadow != policy.Deliver {
		text(w, "shadow", rec.Shadow.String())
	}
	if rec.Forecast != (policy.Forecast{}) {
		text(w, "forecast", rec.Forecast.Action.String())
		text(w, "forecast_rule", rec.Forecast.Rule)
	}
}

// mostRules is the largest number of findings logged: 50. A hostile message can have a thousand.
const mostRules = 50

// decidingFirst yields the findings to log, first the one that decided.
func decidingFirst(rec *stream.Record) func(yield func(*policy.Finding) bool) {
	return func(yield func(*policy.Finding) bool) {
		decided := slices.IndexFunc(rec.Findings, func(f policy.Finding) bool { return f.Rule == rec.Rule })
		if decided >= 0 && !yield(&rec.Findings[decided]) {
			return
		}
		for i := range rec.Findings[:min(len(rec.Findings), mostRules)] {
			if i != decided && !yield(&rec.Findings[i]) {
				return
			}
		}
	}
}

// listField writes the texts that textOf returns for the findings as a list, without empty ones.
func listField(w *fieldWriter, name string, findings []policy.Finding, textOf func(*policy.Finding) string) {
	open := false
	for i := range findings {
		text := textOf(&findings[i])
		if text == "" {
			continue
		}
		if !open {
			open = true
			w.openList(name)
		}
		w.item(text)
	}
	if open {
		w.closeList()
	}
}

func serverFields(w *fieldWriter, rec *stream.Record, p *Privacy) {
	var space [textSpace]byte
	text(w, "route", rec.Route)
	text(w, "upstream", rec.Upstream)
	reply := p.maskClient(rec.Reply, rec.Peer)
	text(w, "upstream_reply", p.appendForeign(space[:0], reply, rec))
	text(w, "upstream_id", queueID(reply))
	if rec.Code != 0 {
		w.number("code", int64(rec.Code))
	}
	text(w, "enhanced", rec.Enhanced)
	text(w, "detour", string(rec.Detour))
	w.truth("mark_missed", slices.ContainsFunc(rec.Findings, func(f policy.Finding) bool { return f.Rule == "smtp.mark_missed" }))
	w.truth("signed", rec.Signed)
	w.truth("duplicate", rec.Duplicate)
	w.truth("uncertain", rec.Uncertain)
}

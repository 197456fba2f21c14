package maillog

import (
	"context"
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
	handler slog.Handler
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
	return &Recorder{lines: lines, handler: NewLogger(lines, c).Handler(), format: c.Format, name: c.SyslogName, pod: pod, pid: strconv.Itoa(os.Getpid()), key: key}
}

// SetPrivacy replaces the settings for addresses.
func (r *Recorder) SetPrivacy(c config.Privacy) { r.privacy.Store(NewPrivacy(c, r.key)) }

// Privacy returns the current settings for addresses.
func (r *Recorder) Privacy() *Privacy { return r.privacy.Load() }

// Record logs a transaction, or a session without one.
func (r *Recorder) Record(rec *stream.Record) {
	p := r.privacy.Load()
	if r.format == "postfix" {
		l := getLine()
		l.b = r.appendPostfix(l.b, rec, p)
		r.lines.put(l)
		return
	}
	message := "message"
	if rec.ID == "" {
		message = "session"
	}
	line := slog.NewRecord(rec.Time, slog.LevelInfo, message, 0)
	line.AddAttrs(r.listFields(rec, p)...)
	_ = r.handler.Handle(context.Background(), line) // at any log.level; a Ring does not fail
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

func (r *Recorder) listFields(rec *stream.Record, p *Privacy) []slog.Attr {
	f := &fields{attrs: make([]slog.Attr, 0, 24), isJSON: r.format == "json"}
	f.text("id", rec.ID)
	f.text("session", rec.Session)
	f.text("pod", r.pod)
	f.text("config", rec.Config)
	f.text("tenant", rec.Tenant)
	f.text("relay", rec.Relay)
	senderFields(f, rec, p)
	verdictFields(f, rec, p)
	serverFields(f, rec, p)
	f.add(slog.GroupAttrs("delays", milliseconds("connect", rec.Connect), milliseconds("scan", rec.Scan),
		milliseconds("upstream", rec.Server), milliseconds("own", rec.Own), milliseconds("total", rec.Total)))
	return f.attrs
}

func senderFields(f *fields, rec *stream.Record, p *Privacy) {
	var space [textSpace]byte
	f.text("peer", string(p.appendPeer(space[:0], rec.Peer)))
	f.text("helo", string(p.appendHelo(space[:0], rec)))
	f.text("tls", rec.TLS)
	if rec.ID == "" {
		return
	}
	if p.level != "none" {
		f.text("from", string(p.AppendAddress(space[:0], rec.From)))
	}
	recipients := make([]recipient, len(rec.Recipients))
	for i, r := range rec.Recipients {
		recipients[i] = recipient{Code: r.Code, Verdict: string(r.Verdict), Rule: r.Rule, TLS: r.TLS}
		// A malformed RCPT has no path, and "<>" would mean the null sender.
		if p.level != "none" && !r.To.IsNull() {
			recipients[i].To = string(p.AppendAddress(space[:0], r.To))
		}
	}
	addList(f, "rcpts", recipients)
	f.add(slog.Int64("size", rec.Size))
}

func verdictFields(f *fields, rec *stream.Record, p *Privacy) {
	f.text("verdict", string(rec.Verdict))
	f.text("stage", rec.Stage)
	f.text("rule", rec.Rule)
	f.decimal("score", rec.Score)
	f.decimal("threshold", rec.Threshold)
	f.truth("tagged", rec.Tagged)
	var findings []finding
	for found := range decidingFirst(rec) {
		findings = append(findings, finding{found.Rule, decimal(found.Score), string(p.appendFile(nil, found.File)), found.Place, found.Detail})
	}
	addList(f, "rules", findings)
	f.text("campaign", fuzzy.CampaignOf(rec.Findings))
	var engines []engine
	for _, vote := range rec.Engines {
		engines = append(engines, engine{vote.Name, vote.Result, vote.Took.Milliseconds(), vote.Detail})
	}
	addList(f, "engines", engines)
	var forgiven, unscanned []string
	for _, found := range rec.Findings {
		if found.Rule == policy.RuleForgiven && found.Detail != "" {
			forgiven = append(forgiven, found.Detail) // the rule whose finding was ignored
		}
		if found.Module != "" && (found.Class == policy.Unscannable || found.Rule == found.Module+".failed") {
			unscanned = append(unscanned, found.Module)
		}
	}
	addList(f, "forgiven", forgiven)
	addList(f, "unscanned", unscanned)
	if rec.Shadow != policy.Deliver {
		f.text("shadow", rec.Shadow.String())
	}
	if rec.Forecast != (policy.Forecast{}) {
		f.text("forecast", rec.Forecast.Action.String())
		f.text("forecast_rule", rec.Forecast.Rule)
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

func serverFields(f *fields, rec *stream.Record, p *Privacy) {
	var space [textSpace]byte
	f.text("route", rec.Route)
	f.text("upstream", rec.Upstream)
	reply := p.maskClient(rec.Reply, rec.Peer)
	f.text("upstream_reply", string(p.appendForeign(space[:0], reply, rec)))
	f.text("upstream_id", queueID(reply))
	if rec.Code != 0 {
		f.add(slog.Int("code", rec.Code))
	}
	f.text("enhanced", rec.Enhanced)
	f.text("detour", string(rec.Detour))
	f.truth("mark_missed", slices.ContainsFunc(rec.Findings, func(found policy.Finding) bool { return found.Rule == "smtp.mark_missed" }))
	f.truth("signed", rec.Signed)
	f.truth("duplicate", rec.Duplicate)
	f.truth("uncertain", rec.Uncertain)
}

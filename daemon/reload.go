package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/VictoriaMetrics/metrics"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/mail/wire"
)

var reloadFailures = metrics.NewCounter("sluice_config_reload_failures_total")

// reload reads the configuration again. If it has an error the old one stays. The report has warnings, notes and the hash.
func (p *Proxy) reload() (report string, err error) {
	p.reloading.Lock()
	defer p.reloading.Unlock()
	process.NotifyReloading()
	defer process.Notify("READY=1")
	old := p.site.Config()
	var state *site.State
	next, warnings, err := p.readAgain(old)
	if err == nil {
		state, err = p.use(next)
	}
	if err != nil {
		reloadFailures.Inc()
		p.reloadOK.Store(false)
		p.log.Error("reload failed; the old configuration stays", "config", old.Hash, "problems", problemLines(err))
		return "", err
	}
	p.server.Reloaded()
	p.reloadOK.Store(true)
	p.log.Info("reloaded", "config", next.Hash, "before", old.Hash, "changed", next.ListChangedKeys(old.File))
	for i, effect := range p.site.Effects(context.Background(), state.Passages) {
		report += effect.Text + "\n"
		if i >= len(state.Passages) { // the others are in the log already
			p.log.Warn("the configuration file has stranded mail", "problem", effect.Text)
		}
	}
	warnings = append(warnings, next.BuildWarnings...)
	notes := next.Locate(listIneffective(p.site, p.sockets, true), warnings, assemble.MostNotes)
	logNotes(p.log, notes) // after SIGHUP nobody gets the report
	for _, note := range notes {
		report += assemble.FormatNote(note) + "\n"
	}
	report += fmt.Sprintf("configuration %s is in force", next.Hash)
	if len(warnings) > 0 {
		report = warnings.Error() + "\n" + report
	}
	return report, nil
}

// readAgain returns the configuration that will replace old, and its warnings.
func (p *Proxy) readAgain(old site.Config) (next site.Config, warnings config.Problems, err error) {
	source := p.options.Source
	if source.File == "-" {
		return next, nil, errors.New("the configuration came from standard input and cannot be read again")
	}
	source.Live = p.lists.live
	conf, found := assemble.Load(source)
	errs, warnings := found.Split()
	if len(errs) == 0 {
		errs = conf.NeedsRestart(old.File)
	}
	if len(errs) > 0 {
		return next, nil, errs
	}
	p.LogRemarks(conf, warnings)
	return site.Config{Loaded: conf}, warnings, nil
}

// LogRemarks logs the warnings about a configuration, and who has rights in tenants because of its top level.
func (p *Proxy) LogRemarks(conf *assemble.Loaded, warnings config.Problems) {
	logWarnings(p.log, warnings)
	logNotes(p.log, conf.WideRights())
}

func logNotes(log *slog.Logger, notes config.Problems) {
	for _, note := range Anonymous(notes) {
		log.Info("configuration", "note", note.Text, "at", note.At.String())
	}
}

func logWarnings(log *slog.Logger, warnings config.Problems) {
	for _, w := range Anonymous(warnings) {
		log.Warn("configuration", "problem", w.Text, "at", w.At.String())
	}
}

// Anonymous removes addresses from problems, because the log must not contain any (I6).
func Anonymous(ps config.Problems) config.Problems {
	out := slices.Clone(ps)
	for i := range out {
		out[i].Text = wire.WithoutAddresses(out[i].Text)
	}
	return out
}

// problemLines returns the problems in err for the log, without addresses.
func problemLines(err error) []string {
	ps, ok := errors.AsType[config.Problems](err)
	if !ok {
		return []string{err.Error()}
	}
	lines := make([]string, len(ps))
	for i, p := range Anonymous(ps) {
		lines[i] = p.String()
	}
	return lines
}

package main

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"sluice/cmd/proxy/internal/process"
	"sluice/config"
	"sluice/policy"
	"sluice/stream/wire"

	"github.com/VictoriaMetrics/metrics"
)

var (
	reloadFailures      = metrics.NewCounter("sluice_config_reload_failures_total")
	certificateFailures = metrics.NewCounter("sluice_tls_cert_reload_failures_total")
)

// reload reads the configuration again. If it has an error the old one stays. The report has warnings and the hash.
func (p *program) reload() (report string, err error) {
	p.changing.Lock()
	defer p.changing.Unlock()
	process.NotifyReloading()
	defer process.Notify("READY=1")
	old := p.state.Load()
	next, warnings, err := p.next(old)
	if err != nil {
		reloadFailures.Inc()
		p.reloadOK.Store(false)
		p.log.Error("reload failed; the old configuration stays", "config", old.conf.Hash, "problems", problemLines(err))
		return "", err
	}
	p.use(next)
	p.server.Reloaded()
	p.reloadOK.Store(true)
	p.log.Info("reloaded", "config", next.conf.Hash, "before", old.conf.Hash)
	report = fmt.Sprintf("configuration %s is in force", next.conf.Hash)
	if len(warnings) > 0 {
		report = warnings.Error() + "\n" + report
	}
	return report, nil
}

// next reads the configuration again, and returns the state that will replace old, and warnings.
func (p *program) next(old *state) (next *state, warnings config.Problems, err error) {
	if p.source.File == "-" {
		return nil, nil, errors.New("the configuration came from standard input and cannot be read again")
	}
	source := p.source
	source.Live = p.lists
	conf, found := load(source)
	errs, warnings := found.Split()
	if len(errs) == 0 {
		errs = conf.NeedsRestart(old.conf.File)
	}
	if len(errs) > 0 {
		return nil, nil, errs
	}
	p.logWarnings(warnings)
	p.logWideRights(conf)
	next, err = p.build(conf)
	return next, append(warnings, conf.BuildWarnings...), err
}

// renewPolicy puts people's changes in force.
func (p *program) renewPolicy() {
	p.changing.Lock()
	defer p.changing.Unlock()
	old := p.state.Load()
	snapshot := p.book.Renew()
	if p.index.applied != old.conf.File { // a reload has failed after the book had its file
		var err error
		if snapshot, err = p.policy(old.conf); err != nil {
			return // not reached: the file was checked when it was read
		}
	}
	if snapshot == old.setup.Policy {
		return
	}
	next, setup := *old, *old.setup
	setup.Policy, setup.Servers.Routes = snapshot, snapshot.Routes()
	next.setup = &setup
	p.state.Store(&next)
	if len(snapshot.Tenants())/tenantStep != len(old.setup.Policy.Tenants())/tenantStep {
		limitMemory(old.conf, snapshot)
	}
	same := func(a, b *policy.Route) bool { return a == b || reflect.DeepEqual(a, b) }
	if !slices.EqualFunc(old.setup.Policy.Routes(), snapshot.Routes(), same) {
		p.server.Reloaded() // which asks new mail servers what they can do
	}
}

func (p *program) logWarnings(warnings config.Problems) {
	for _, w := range anonymous(warnings) {
		p.log.Warn("configuration", "problem", w.Text, "at", w.At.String())
	}
}

// anonymous removes addresses from problems, because the log must not contain any (I6).
func anonymous(ps config.Problems) config.Problems {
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
	for i, p := range anonymous(ps) {
		lines[i] = p.String()
	}
	return lines
}

// refreshCertificates loads all certificates again if a file has changed. On an error the old ones stay, and
// the next call tries again.
func (p *program) refreshCertificates() {
	p.changing.Lock()
	defer p.changing.Unlock()
	old := p.state.Load()
	if maps.Equal(old.conf.CertificateMarks(), p.marks) {
		p.badCertificate.Store(nil) // the old files are back
		return
	}
	conf := *old.conf
	var found config.Problems
	conf.File, found = old.conf.Renewed()
	errs, warnings := found.Split()
	if len(errs) > 0 {
		certificateFailures.Inc()
		p.badCertificate.Store(&errs[0].Text)
		p.log.Error("new certificate not usable; the old one stays", "problem", errs[0].Text)
		return
	}
	for _, w := range warnings {
		p.log.Warn("new certificate", "problem", w.Text)
	}
	snapshot, err := p.policy(&conf) // with what people changed
	if err != nil {
		return // not reached: the file was checked when it was read
	}
	p.serveCertificates(&conf)
	next := *old
	next.conf, next.setup = &conf, p.shelving.join(setup(&conf, snapshot, old.setup.Chain))
	p.state.Store(&next)
	p.server.Reloaded()
	p.log.Info("certificates replaced")
}

// certificateInterval is how often certificate files are checked: every minute.
const certificateInterval = time.Minute

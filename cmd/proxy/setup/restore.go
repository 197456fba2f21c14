package setup

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sluice/daemon/assemble"
	"sluice/internal/manual"
	"sluice/policy"
)

// hasBackup reports whether setup's configuration has come from another host. A backup has only configFolder and the
// store, so the service lacks its drop-in. One that runs without it was restored by hand.
func (h *Host) hasBackup(ctx context.Context) bool {
	return h.IsRoot && readAnswers(h.path(ConfigFile)) != nil && !h.has(dropInFile) && systemctl(ctx, h, "is-active", "--quiet", "sluice.socket") != nil
}

// isNewHost reports whether setup has yet to choose this host's ports.
func (p *Plan) isNewHost() bool { return !p.isWritten || p.isRestored }

// followBackup takes what the host has to provide from the configuration. It may have been edited since the answers.
func (p *Plan) followBackup(ctx context.Context) error {
	h, a := p.host, &p.answers
	text, err := os.ReadFile(h.path(ConfigFile))
	if err != nil {
		return err
	}
	conf, err := loadText(string(text), nil)
	if err != nil {
		return fmt.Errorf("%w\nCorrect that, or restore the files that it names too. Nothing was changed", err)
	}
	a.Learn, a.TLSCert, a.TLSKey = "", "", ""
	a.Store, a.ACME, a.Clamd, a.Spamd = storeNothing, no, no, no
	if len(conf.Stores) > 0 {
		a.Store = storeSettings
	}
	if len(conf.ACME.Key) > 0 && strings.HasSuffix(string(conf.ACME.Address), ":80") { // else a web server has that port
		a.ACME = yes
	}
	p.followRoutes(conf)
	p.console = string(conf.Console.Address)
	for _, s := range conf.Stores {
		if string(s.URL) == "file://"+h.path(stateFolder) && !h.has(privateFolder) && !h.hasStoredData() {
			p.riskf("The store would begin empty, as %s is missing. Unpack its archive too: see %s#restore-a-host.", privateFolder, restoreGuide)
		}
	}
	for _, l := range conf.Listeners {
		if l.TLS.Key != "" && !strings.HasPrefix(l.TLS.Key, h.path(configFolder)+"/") { // adoptBackup sees to those
			p.needAccess(l.TLS.Key, mayRead)
		}
	}
	return p.checkScanners(ctx, conf)
}

// followRoutes finds the server of the first domain. If that is this host's Postfix, it has to know the other domains too.
func (p *Plan) followRoutes(conf *assemble.Loaded) {
	a := &p.answers
	for _, rt := range conf.Policy.Routes() {
		if len(rt.Servers) == 0 || !slices.Contains(rt.Domains, a.Domains[0]) {
			continue
		}
		if server := rt.Servers[0].Address; a.Server != "" || !p.host.isOwn(server) {
			a.Server = server
			return
		}
		if p.postfix == nil || len(p.postfix.unlisted) > 0 {
			return
		}
		unknown := slices.DeleteFunc(slices.Clone(rt.Domains), func(domain string) bool {
			return slices.Contains(p.postfix.domains, domain) || policy.IsPattern(domain) || domain == string(conf.Hostname) // the host may have a new name
		})
		if len(unknown) > 0 {
			p.riskf("Postfix does not take mail for %s, which Sluice would hand to it. Configure that there, or take it out of the routes.", strings.Join(unknown, ", "))
		}
	}
}

const restoreGuide = manual.Folder + "/backup.md"

// checkScanners keeps Postfix at its port while a scanner is missing, as clamd is until it has its signatures.
func (p *Plan) checkScanners(ctx context.Context, conf *assemble.Loaded) error {
	engines, err := conf.NewEngines()
	if engines == nil {
		return err
	}
	defer engines.Retire()
	for _, r := range engines.Check(ctx) {
		if socket, is := strings.CutPrefix(r.Address, "unix:"); !r.Works {
			p.failf("%s names the scanner %s, which does not work at %s (%s). Install and start it, and wait until it has loaded.", ConfigFile, r.Engine, r.Address, r.Problem)
		} else if is {
			p.needAccess(socket, mayRead|mayWrite)
		}
	}
	return nil
}

// adoptBackup mends what unpacking leaves wrong. A host that lacks the keys' group takes its number from the archive,
// and that may be another group's here. So this is never taken back.
func (h *Host) adoptBackup(ctx context.Context) error {
	if h.has(privateFolder) { // systemd starts no service with a state below an open folder
		if err := os.Chmod(h.path(filepath.Dir(privateFolder)), 0o700); err != nil {
			return err
		}
	}
	group, err := (&writer{host: h}).makeGroup(ctx)
	if err != nil {
		return err
	}
	return filepath.Walk(h.path(configFolder)+"/", func(name string, info fs.FileInfo, err error) error {
		if err != nil || info.Mode()&0o044 != 0o040 { // a secret is what its group may read, and others may not
			return err
		}
		return os.Lchown(name, -1, group)
	})
}

// resumeDovecot puts Junk filing in force again where the old files of Dovecot have come back, with a fresh Postfix or the old one.
func (p *Plan) resumeDovecot(ctx context.Context, out *strings.Builder) error {
	commands := []string{makeCounters, reloadDovecot}
	if p.host.has(deliveryFile) && p.postfix != nil && p.postfix.settings["mailbox_command_maps"] == "" {
		commands = append(commands, useDeliveryTable, reloadPostfix)
	}
	return cmp.Or(p.host.runAll(ctx, commands...), addAgain(ctx, p.host, out))
}

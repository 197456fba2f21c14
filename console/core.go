package console

import (
	"sluice/internal/ui/backend"
	"sluice/settings"
)

// A core has the services of a console. A subject keeps those that it needs, and no handler sees the whole.
type core struct {
	// Config is the console's own. Site, Mail and Book stay; any other field has to be read each time that it is needed.
	Config *Config

	setup    *setup
	rights   *rights
	gate     *changeGate
	sessions *sessions
	turns    *turns
	log      *logs

	// These are parts of Config, with the methods that their exported types lack.
	Backend     backend.Site[Tenant, DNSRecord]
	Quarantines backend.Holder
	Recent      recentFinder
	Subjects    subjectEraser
	Kinds       kindLister
}

// newCore returns the services for a Config that has its defaults. fieldOf names the input field from which a change came.
func newCore(conf *Config, fieldOf func(settings.Change) string) *core {
	n := &needs{conf: conf, lists: as[mailboxBook](conf.Book, plainBook{})}
	c := &core{Config: conf, setup: &setup{needs: n}}
	plain := plainSite{c.setup}
	n.site, c.setup.resolver = adaptSite(conf.Site, plain), as[Resolver](conf.Site, plain)

	c.rights = &rights{needs: n, setup: c.setup}
	c.log = &logs{needs: n, setup: c.setup, rights: c.rights}
	c.gate = &changeGate{needs: n, setup: c.setup, rights: c.rights, log: c.log, fieldOf: fieldOf}
	c.sessions = &sessions{needs: n, setup: c.setup, rights: c.rights}
	c.turns = &turns{setup: c.setup, shares: new(shares)}

	c.Backend, c.Quarantines = n.site, as[backend.Holder](conf.Site, plain)
	c.Recent, c.Subjects = as[recentFinder](conf.Mail, plainMail{conf.Mail}), as[subjectEraser](conf.Mail, plainMail{conf.Mail})
	c.Kinds = as[kindLister](conf.Book, plainBook{})
	return c
}

package web

import (
	"sluice/internal/ui/backend"
	"sluice/settings"
)

// A Core has the services of a console. A subject keeps those that it needs, and no handler sees the whole.
type Core struct {
	// Config is the console's own. Site, Mail and Book stay; any other field has to be read each time that it is needed.
	Config *Config

	Setup    *Setup
	Rights   *Rights
	Gate     *Gate
	Sessions *Sessions
	Turns    *Turns
	Log      *Log

	// These are parts of Config, with the methods that their exported types lack.
	Backend     backend.Site[Tenant, DNSRecord]
	Quarantines backend.Holder
	Recent      RecentFinder
	Subjects    SubjectEraser
	Kinds       KindLister
}

// NewCore returns the services for a Config that has its defaults. fieldOf names the input field from which a change came.
func NewCore(conf *Config, fieldOf func(settings.Change) string) *Core {
	n := &needs{conf: conf, lists: as[mailboxBook](conf.Book, plainBook{})}
	c := &Core{Config: conf, Setup: &Setup{needs: n}}
	plain := plainSite{c.Setup}
	n.backend, c.Setup.Resolver = adaptSite(conf.Site, plain), as[Resolver](conf.Site, plain)

	c.Rights = &Rights{needs: n, Setup: c.Setup}
	c.Log = &Log{needs: n, setup: c.Setup, rights: c.Rights}
	c.Gate = &Gate{needs: n, setup: c.Setup, rights: c.Rights, log: c.Log, fieldOf: fieldOf}
	c.Sessions = &Sessions{needs: n, setup: c.Setup, rights: c.Rights}
	c.Turns = &Turns{setup: c.Setup, shares: new(shares)}

	c.Backend, c.Quarantines = n.backend, as[backend.Holder](conf.Site, plain)
	c.Recent, c.Subjects = as[RecentFinder](conf.Mail, plainMail{conf.Mail}), as[SubjectEraser](conf.Mail, plainMail{conf.Mail})
	c.Kinds = as[KindLister](conf.Book, plainBook{})
	return c
}

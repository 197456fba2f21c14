package config

import (
	"slices"
	"time"

	"sluice/policy"
)

// A Spool has the settings of a route's waiting mail. They are in force if the key is there, even without any of them.
type Spool struct {
	After  time.Duration `key:"after" default:"5m" doc:"How long all servers of the route must have been unreachable before mail is taken. Until then it stays with its senders."`
	Keep   time.Duration `key:"keep" default:"14d" min:"1s" doc:"How long a message waits for the server. Then it is quarantined, and its sender is told."`
	Bounce string        `key:"bounce" doc:"Name of the route by which senders are told of mail that could not be delivered. Unset: by the relay routes. Without those nobody is told, and such mail is quarantined until somebody decides."`
}

// hasSpool reports whether any source has set the spool at path, or one of its keys.
func (l *File) hasSpool(path string) bool {
	return l.isSet(path) || l.isSet(path+".after") || l.isSet(path+".keep") || l.isSet(path+".bounce")
}

// spool checks the spool of a route, whose path is given, and returns it. It returns nil if the route has none.
func (l *File) spool(r *Route, route string) *policy.Spool {
	path := route + ".spool"
	if !l.hasSpool(path) {
		return nil
	}
	l.where.set(path, l.at(path)) // for the dump and the hash, if only a variable or a flag has set a key
	if !l.HasVault() && !l.faulty["vault.key"] {
		l.Errorf(path, `"spool" %s`, needsVault)
	}
	if len(r.Domains) == 0 && (r.Name == "" || r.Name != l.Provision.Route) && !l.faulty[route+".domains"] {
		l.Errorf(path, "only a route with domains can have a spool: waiting mail goes to its recipient's own server")
	}
	l.checkRouteName(r.Spool.Bounce, path+".bounce")
	i, named := l.index().routes[r.Spool.Bounce]
	switch {
	case l.faulty[path]:
	case r.Spool.Bounce == "" && (l.Relays() || len(l.Relay.Routes) > 0):
	case r.Spool.Bounce == "":
		l.Warnf(path, "without bounce no sender is told of waiting mail that fails; it is quarantined until somebody decides")
	case named && l.Routes[i].Recipient != "":
		l.Errorf(path+".bounce", `"bounce": this route gives all mail to one recipient, so no sender would be told`)
	case r.Spool.Bounce == r.Name || r.Name == "" && slices.Index(r.Domains, r.Spool.Bounce) == 0:
		l.Warnf(path+".bounce", "this is the route itself: while its servers are down, no sender can be told")
	}
	return (*policy.Spool)(&r.Spool)
}

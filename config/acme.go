package config

import "strings"

// acmeSettings are checked further by the program, which reads their files.
type acmeSettings struct {
	Agree     bool          `key:"agree" needs:"yes" doc:"You accept the CA's terms."`
	Key       []string      `key:"key" needs:"yes" single:"yes" file:"name" restart:"on" doc:"PEM files with private keys, the same on all pods, as \"sluice tls key\" prints them. The first is the certificate's. Others are only printed as TLSA records."`
	Names     []HostName    `key:"names" doc:"Names in the certificate, at most 20. Unset: hostname, provision.mx, and the console's host if it uses ACME."`
	Directory PageURL       `key:"directory" default:"https://acme-v02.api.letsencrypt.org/directory" doc:"The CA."`
	Address   ListenAddress `key:"address" default:"0.0.0.0:80" restart:"yes" host:"yes" doc:"Where challenges are answered. The CA asks at port 80 of each name."`
	Contact   string        `key:"contact" check:"address" doc:"An address for the CA."`
	CA        string        `key:"ca" file:"name" doc:"File with the CAs to trust for directory. Unset: the system's."`
}

// hasACME reports whether the section acme is there. Its defaults alone do not turn it on.
func (l *File) hasACME() bool { return l.isSet("acme") }

func (l *File) checkACME() {
	users := 0
	check := func(path string, uses, hasFiles bool) {
		switch {
		case !uses:
			return
		case !l.hasACME():
			l.Errorf(path+".acme", `this needs the section acme, as in acme: {agree: true, key: /etc/sluice/tls.key}; "sluice tls key" prints a key`)
		case hasFiles:
			l.Errorf(path+".acme", "acme stands in the place of cert and key; remove them")
		}
		users++
	}
	for i, c := range l.Listeners {
		check(itemPath("listeners", i)+".tls", c.TLS.ACME, c.TLS.Cert+c.TLS.Key != "")
	}
	check("console.tls", l.Console.TLS.ACME, l.Console.TLS.Cert+l.Console.TLS.Key != "")
	if l.Console.TLS.ACME && (l.Console.Address == "" || !strings.HasPrefix(strings.ToLower(string(l.Console.URL)), "https://")) && !l.faulty["console"] {
		l.Errorf("console.tls.acme", "this needs console.address, and a console.url that begins with https://")
	}
	if !l.hasACME() || l.faulty["acme"] {
		return
	}
	if !l.ACME.Agree {
		l.Errorf("acme.agree", "the CA issues certificates only if you accept its terms; read them, and write agree: true")
	}
	if len(l.ACME.Key) == 0 {
		l.Errorf("acme.key", `acme needs a key; "sluice tls key" prints one`)
	}
	if l.ACME.Address == "" {
		l.Errorf("acme.address", "challenges need an address")
	}
	if !strings.HasPrefix(strings.ToLower(string(l.ACME.Directory)), "https://") {
		l.Errorf("acme.directory", "want a URL that begins with https://")
	}
	if len(l.Stores) == 0 {
		l.Errorf("acme", "acme needs stores, or each start would order again, which CAs allow only a few times a week")
	}
	if users == 0 {
		l.Warnf("acme", "the certificate is ordered, but not used; write tls: {acme: true} at a listener or the console")
	}
}

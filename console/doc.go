// Package console is the web interface: it shows what happened to each message, held mail, lists,
// settings and current problems. Programs get the same data as JSON.
//
// There are no accounts: whoever gets the mail of a mailbox is its user, and the configuration
// grants all other rights. Sessions and links are sealed, and any pod can read those of another.
//
// The package stores nothing, and does not know the configuration file or the engine: it gets the
// current configuration from a Site.
//
// It only connects the packages below internal. Package web knows requests, people, rights and rendering, and each
// other one has a subject with its routes, handlers and templates. Each change passes one gate, web.Gate, and held mail
// is read only through heldmail.Mail. The tests that need a whole console are here.
//
// # Below it
//
//	internal  a package for each group of pages: sign-in, mail, held mail, settings, tenants, reports, status, help
//	backend   declares what the pages need of the configuration in force
//	oidc      single sign-on by OpenID Connect
//	lesson    what "sluice learn" and the page Learning share
package console

// Package console is the web interface: it shows what happened to each message, held mail, lists,
// settings and current problems. Programs get the same data as JSON.
//
//	request -> who sent it (session.go) -> his roles (person.go) -> one handler
//	        -> its result, as a page (pages/) or as JSON below /api/v1 (serve.go)
//
// Most pages have a file of their own for their handler: mail.go with remedy.go, held.go, release.go
// for links in digests, lists.go, settings.go with fill.go and whatif.go, changes.go, report.go with reportstory.go, and sender.go
// for refused senders. owners.go finds the owner that a request is about. view.go and viewsettings.go have the
// methods that templates call, and words.go the longer texts. language.go translates pages, brand.go gives them
// a name, a logo and a colour, and linkmail.go writes the mail with a sign-in link.
//
// rules.go has the page for file types, exceptions, protected names and own rules, rules_forms.go reads its forms, and
// rules_rights.go checks them. tls.go has the TLS mode of an owner's servers.
//
// mailboxes.go has a tenant's list of mailboxes, mailbox_rights.go who may change it and the roles in it, and
// mailbox_directory.go its directory and settings.
//
// held.go also serves the vault's copies and waiting mail (shelves.go, viewshelves.go). download.go,
// restore.go and erase.go have the vault's other pages. suspensions.go has the senders whose outgoing mail is stopped.
//
// checklist.go has the page Status with its checklist, and ends shadow mode; checklist_probes.go has the tests that take time.
//
// overview.go has the counts of the last days, overviewchart.go their chart, usage.go those of a month.
// tenants.go and domains.go add and remove tenants and domains; provider.go has the checks for that.
// provided.go has their tokens, relay clients, DKIM keys and further settings, provided_forms.go the page for these.
//
// Each change passes one gate, save in rights.go, and held mail is read only through heldmail.go.
// search.go chooses how a search for mail is meant, searchwords.go says how, and mailtabs.go has the tabs of its result.
// limits.go refuses requests that are too large.
// pasted.go reads the addresses that people paste into lists and settings.
// outgoing.go tells the story of outgoing mail.
// waited.go joins the story of spooled mail with those of its later attempts.
// access.go records who has been at another's mail, or has made a sign-in link for him.
// missing.go keeps pages from showing nothing where something could not be found out.
//
// oidc.go has single sign-on, oidc_session.go whom an issuer may sign in and with which rights, and
// oidc_setting.go the setting.
//
// There are no accounts: whoever gets the mail of a mailbox is its user, and the configuration
// grants all other rights. Sessions and links are sealed, and any pod can read those of another.
//
// The package stores nothing, and does not know the configuration file or the engine: it gets the
// current configuration from a Site (site.go, resolver.go). What else it asks of a Site is declared in
// package backend; needs.go has the defaults.
package console

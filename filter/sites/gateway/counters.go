package gateway

import (
	"strings"

	"sluice/mail/dnsname"
)

// IsCounter reports whether a sending service counts clicks at a host.
func IsCounter(host string) bool {
	_, is := FindCounter(host)
	return is
}

// FindCounter returns the other domains of the sending service that counts clicks at a host.
func FindCounter(host string) (signers []string, found bool) {
	return dnsname.FindNearest(host, func(name string) ([]string, bool) { return counters[name], counters[name] != nil })
}

// counters has the domains below which sending services count clicks, each with the service's other domains, which
// stand in signatures and envelope senders. The list is model-written, and partly compared with public mail. A service
// is not needed here if its links contain the whole target, or if it signs with the domain of its links.
var counters = func() map[string][]string {
	all := map[string][]string{}
	for domains, signers := range map[string]string{
		"sendgrid.net":                       "sendgrid.info sendgrid.me",
		"pstmrk.it":                          "mtasv.net",
		"mandrillapp.com":                    "mandrillapp.com",
		"mjt.lu":                             "mailjet.com",
		"mailgun.org mailgun.net":            "mailgun.org mailgun.net mailgun.info",
		"spgo.io spmailtechno.com":           "sparkpostmail.com sparkpostmail1.com sparkpost.com spmailtechno.com",
		"sendibt2.com sendibt3.com":          brevo,
		"sendibm1.com sendibm3.com":          brevo,
		"sp1-brevo.net":                      brevo,
		"list-manage.com":                    "mcsv.net mcdlv.net rsgsv.net mailchimpapp.net",
		"rs6.net":                            "ccsend.com constantcontact.com",
		"klclick.com klclick1.com":           "klaviyomail.com sendgrid.net",
		"klclick2.com klclick3.com":          "klaviyomail.com sendgrid.net",
		"hubspotlinks.com":                   "hubspotemail.net hubspotstarter.net hubspotfree.net",
		"exct.net exacttarget.com":           "exacttarget.com exct.net salesforce.com",
		"customeriomail.com":                 "mailgun.org mailgun.net",
		"createsend1.com":                    "cmail19.com cmail20.com cmail1.com cmail2.com createsend.com",
		"mailersend.net":                     "mlsender.net",
		"smtp2go.net":                        "smtpcorp.com smtpservice.net smtp2go.com",
		"elasticemail.com":                   "elasticemail.net elasticemail.info",
		"resend-links.com resend-clicks.com": "amazonses.com",
		"link.mail.beehiiv.com":              "sendgrid.net sendgrid.info",
		"click.actionnetwork.org":            "sendgrid.net sendgrid.info",
		"cleverreach.com":                    "crsend.com",
		"app.getresponse.com":                "getresponse-mail.com",
		"musvc1.net musvc2.net musvc3.net":   "musvc.com",
		"eng.bloomreach.com":                 "mailgun.org mailgun.net",
	} {
		for domain := range strings.FieldsSeq(domains) {
			all[domain] = strings.Fields(signers)
		}
	}
	return all
}()

const brevo = "sendinblue.com brevo.com brevosend.com mailin.fr sender-sib.com t-sender-sib.com"

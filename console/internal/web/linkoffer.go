package web

import (
	"net/http"
	"net/url"
	"strings"

	"sluice/policy/mailaddr"
)

// MailboxOfPage returns the address that a page names in the way of a digest's links, or "". It looks nothing up, so
// that nobody learns which addresses exist, or where they lead.
func MailboxOfPage(page string) string {
	u, err := url.Parse(page)
	if err != nil {
		return ""
	}
	named, isSettings := strings.CutPrefix(u.Path, "/settings/")
	if !isSettings {
		named = u.Query().Get("rcpt")
	}
	if address, err := mailaddr.Normal(named); err == nil {
		return address
	}
	return ""
}

// A linkOffer lets somebody who is signed in open a page as another mailbox, such as a shared one.
type linkOffer struct{ Address, Action string }

// OfferLink returns the offer for the mailbox that the request names, or nil if that is none or the visitor's own.
func (v *View) OfferLink() *linkOffer {
	q, rights := v.Call, v.server.rights
	page := WantedPage(q.URL.RequestURI())
	address := MailboxOfPage(page)
	if address == "" || q.Method != http.MethodGet || q.Who == nil || rights.Owns(q.Who, address) || rights.Over(q.Who, address) >= Admin {
		return nil
	}
	return &linkOffer{address, LoginPath(page)}
}

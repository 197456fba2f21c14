package sites

import (
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/filter/sites/gateway"
	"sluice/mail/dnsname"
)

// services are domains whose hosts all serve many customers, and which a List does not know as such: most get
// no points there, as good mail is full of them.
var services = strings.Fields(`
	google.com googleapis.com googleusercontent.com gstatic.com youtube.com youtu.be g.co doubleclick.net
	microsoft.com microsoftonline.com office.com office365.com 1drv.ms aka.ms bing.com dynamics.com azure.com windows.net
	apple.com amazon.com amazonaws.com adobe.com dropbox.com dropboxusercontent.com box.com wetransfer.com we.tl mega.nz
	mediafire.com archive.org wikipedia.org pastebin.com github.com githubusercontent.com gitlab.com bitbucket.org
	sourceforge.net discord.com discordapp.com discordapp.net slack.com zoom.us notion.so canva.com docusign.com docusign.net
	paypal.com facebook.com instagram.com whatsapp.com wa.me linkedin.com twitter.com x.com tiktok.com telegra.ph linktr.ee
	backblazeb2.com wasabisys.com jotform.com ipfs.io sharepoint.com wordpress.com tumblr.com medium.com zendesk.com
	sendgrid.net list-manage.com mailchi.mp mandrillapp.com mjt.lu rs6.net awstrack.me hubspotlinks.com klclick.com
	exct.net pstmrk.it sparkpostmail.com onelink.me app.link
`)

// IsSharedHost reports whether a host serves many customers, so that one bad page says nothing of the others.
// A name below a hosting service is one customer's, unless it is "www". domain is the host's registered domain.
func IsSharedHost(known *List, host, domain string) bool {
	host = strings.TrimPrefix(host, "www.")
	_, parent, _ := strings.Cut(host, ".")
	_, ending, _ := strings.Cut(domain, ".") // googleapis.com is a public suffix
	if kind := known.Of(host); kind&(Mailbox|Short) != 0 || kind&^known.Of(parent)&Hosting != 0 {
		return true
	}
	for _, service := range services {
		if service == domain || service == ending {
			return true
		}
	}
	suffix, _ := publicsuffix.PublicSuffix(host)
	return suffix == host && !dnsname.IsIP(host) || gateway.FormAt(host) != 0
}

// Package gateway lists the mail gateways and the sending services that replace each link of a message with one to themselves.
package gateway

import "sluice/mail/dnsname"

// A Form is how a gateway's link names its target.
type Form uint8

const (
	Whole  Form = 1 + iota // in the path or a parameter, perhaps escaped or in base64
	Dashed                 // that, or as u=https-3A__host_path
	Hinted                 // only as domain=host, which is for readers and need not be true
)

// forms is model-written, and partly compared with public links.
var forms = map[string]Form{
	"urldefense.com": Dashed, "urldefense.us": Dashed, "proofpoint.com": Dashed,
	"mimecast.com": Hinted, "mimecastprotect.com": Hinted, "mimecast-offshore.com": Hinted, "inky.com": Hinted,
	"safelinks.protection.outlook.com": Whole, "safelinks.protection.office365.us": Whole, "cudasvc.com": Whole,
	"protect.checkpoint.com": Whole, "url.avanan.click": Whole, "protection.sophos.com": Whole, "secure-web.cisco.com": Whole,
	"trendmicro.com": Whole, "clicktime.symantec.com": Whole, "protect2.fireeye.com": Whole, "urlsand.esvalabs.com": Whole,
	"linklock.titanhq.com": Whole,
}

// FormAt returns the form of the links to a host, or 0 if it is no gateway's.
func FormAt(host string) Form {
	form, _ := dnsname.FindNearest(host, func(name string) (Form, bool) { return forms[name], forms[name] != 0 })
	return form
}

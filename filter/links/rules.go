package links

import "sluice/filter"

// Indexes of Rules.
const (
	mismatch = iota
	mixed
	userinfo
	rawAddress
	redirector
	layers
	obfuscated
	defanged
	dataLink
	scriptLink
	fileLink
	smuggling
	passwordForm
	hiddenForm
	activePicture
	overLimit
	// Traits, which are published at the end of the message.
	hosted
	shortened
	cheap
	pictureOnly
	lonePage
	elsewhere
	calledInLink
	hiddenText
	unencrypted
	fortune
	scam
	extortion
	wallet
	sales
	optOut
	lure
	threat
	callback
	stock
	madeUp
	onlyInPDF
	pitch
	opener
	ruleCount
	firstTrait = hosted
)

// Rules are the module's rules. Only the score of html.hidden_password reaches a default threshold.
var Rules = filter.Rules{
	mismatch:      {Name: "links.mismatch", Score: 0.5, Text: "A link shows the address of one site and leads to another."},
	mixed:         {Name: "links.mixed", Score: 2.5, Text: "A host name mixes alphabets, or is spelled in foreign letters that look like Latin ones."},
	userinfo:      {Name: "links.userinfo", Score: 1.2, Text: "A link has a user name before its host, and readers may take it for the host."},
	rawAddress:    {Name: "links.address", Score: 1.2, Text: "A link leads to a public IP address instead of a name."},
	redirector:    {Name: "links.redirector", Score: 0.1, Text: "A link leads to its target through another site."},
	layers:        {Name: "links.layers", Score: 1, Text: "A link leads to its target through more than three redirections."},
	obfuscated:    {Name: "links.obfuscated", Score: 2, Text: "The host of a link is hidden by escapes, numbers, invisible or control characters."},
	defanged:      {Name: "links.defanged", Score: 0.3, Text: "An address in the text is written so that programs do not recognise it: hxxp, [.], (dot)."},
	dataLink:      {Name: "links.data", Score: 1.5, Text: "A link leads to a page that is contained in the link itself."},
	scriptLink:    {Name: "links.script", Score: 0.5, Text: "A link runs a script."},
	fileLink:      {Name: "links.file", Score: 1.2, Text: "A link leads to a file server, which may get the reader's credentials that way."},
	smuggling:     {Name: "html.smuggling", Score: 3, Text: "A page contains a program or an archive, hidden in a script or a data: address."},
	passwordForm:  {Name: "html.password", Score: 3, Text: "A page that is attached as a file asks for a password."},
	hiddenForm:    {Name: "html.hidden_password", Score: 6, Text: "A page that is attached as a file asks for a password, and hides that in escapes, base64 or numbers."},
	activePicture: {Name: "svg.active", Score: 3, Text: "An SVG picture contains a script, a form or a frame, or redirects the reader. The detail says which."},
	overLimit:     {Name: "limit.links", Score: 0.5, Text: "The message has too many links or embedded files to check them all."},

	hosted:       {Name: "links.hosting", Score: 2, Text: "A link that readers can click leads to a service where anybody can get a page or a subdomain."},
	shortened:    {Name: "links.short", Score: 1.2, Text: "A link that readers can click uses a URL shortener, which hides its target."},
	cheap:        {Name: "links.cheap", Score: 1, Text: "A link that readers can click leads to a top-level domain that is often abused."},
	pictureOnly:  {Name: "links.picture", Score: 4, Text: "A page is little more than a picture with a link, and no link leads to the sender's site."},
	lonePage:     {Name: "links.lone", Score: 2.2, Text: "All links of a short page lead to one site, which is neither the sender's nor the recipient's. Does not apply if the reader can unsubscribe."},
	elsewhere:    {Name: "links.elsewhere", Score: 1.6, Text: "No link of a page leads to the sender's site. Does not apply if the reader can unsubscribe."},
	calledInLink: {Name: "links.recipient", Score: 1, Text: "A link contains the recipient's address. Does not apply if the reader can unsubscribe."},
	hiddenText:   {Name: "links.hidden_text", Score: 4.5, Text: "A page with at most 5 links hides 400 letters or more by its style."},
	unencrypted:  {Name: "links.plain", Score: 2.2, Text: "A page has 1 to 5 links, and none uses https. Does not apply where links.lone or links.elsewhere could, unless From fails authentication."},
	madeUp:       {Name: "links.made_up", Score: 1.9, Text: "One of at most 5 links leads to a domain of random letters, or to a host whose name contains another domain."},
	onlyInPDF:    {Name: "links.pdf", Score: 2.5, Text: "The message has fewer than 30 words, and a PDF whose links all lead to one site, which is not the sender's."},

	fortune:   {Name: "text.fortune", Score: 3, Text: "The text names a sum of millions and has at most one link. Does not apply to replies."},
	scam:      {Name: "text.scam", Score: 3.8, Text: "A letter has several phrases of scams that promise an inheritance, a donation, a loan or a deal. Does not apply to replies."},
	extortion: {Name: "text.extortion", Score: 5, Text: "A letter has several phrases of extortion by somebody who claims to have filmed the reader. Does not apply to replies."},
	wallet:    {Name: "text.wallet", Score: 3.5, Text: "A letter has the address of a Bitcoin wallet, and phrases of extortion. Does not apply to replies."},
	sales:     {Name: "text.sales", Score: 3.8, Text: "A letter has several phrases with which strangers offer services, goods or addresses. Does not apply to replies and lists."},
	optOut:    {Name: "text.opt_out", Score: 3, Text: "A letter asks the reader to reply if no more mail is wanted. Does not apply to replies and lists."},
	lure:      {Name: "text.lure", Score: 3.3, Text: "The text has several phrases about prizes, casinos, dates, cures or easy money. Does not apply to replies, or to a page with many links of which one leads to the sender's site."},
	threat:    {Name: "text.threat", Score: 2, Text: "The text has several phrases about danger to an account, a parcel or a payment, and no link leads to the sender's site. Does not apply to replies."},
	callback:  {Name: "text.callback", Score: 3.5, Text: "The text has several phrases of false invoices that ask for a call, and no link leads to the sender's site. Does not apply to replies and lists."},
	stock:     {Name: "text.stock", Score: 3.5, Text: "A text with at most 5 links has about twice the phrases that text.scam, text.extortion, text.sales, text.callback or text.lure needs. Does not apply to known senders."},
	pitch:     {Name: "text.pitch", Score: 2.4, Text: "A letter has two phrases of scams or of strangers' offers, too few for text.scam and text.sales. Does not apply to replies, lists and known senders."},
	opener:    {Name: "text.opener", Score: 2, Text: "A letter of fewer than 80 words without a link has a phrase of scams, and shows no recipient or asks for replies at another address. Does not apply to replies, lists and known senders."},
}

package signin

import (
	"bytes"
	"cmp"
	"html/template"

	"github.com/emersion/go-message/mail"

	"sluice/config/brand"
	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/policy"
)

// linkHTML is the form of a sign-in mail that can show a logo and a colour.
var linkHTML = template.Must(template.New("").Parse(`<!doctype html>
<html lang="{{.Code}}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"><title>{{.Subject}}</title></head>
<body style="margin:0;font-family:-apple-system,'Segoe UI',Roboto,Helvetica,Arial,sans-serif;font-size:16px;line-height:24px"><div role="main">
<table role="presentation" width="100%" cellpadding="0" cellspacing="0" border="0" style="max-width:600px;margin:0 auto">
<tr><td bgcolor="{{.Header}}" style="padding:14px 20px;font-weight:600;color:{{.OnHeader}}">{{.Logo}}{{.Name}}</td></tr>
<tr><td style="padding:20px"><h1 style="margin:0;font-size:26px;line-height:32px">{{.Subject}}</h1><p>{{.Before}}</p>
<p><a href="{{.Link}}" style="display:inline-block;padding:10px 20px;border-radius:8px;font-weight:600;text-decoration:none;background:{{.Accent}};color:{{.OnAccent}}">{{.Button}}</a></p>
<p>{{.After}}</p></td></tr></table></div></body></html>
`))

// LinkMail returns the message with a sign-in link. It leads to the wanted page, or to the first one for "".
func (c *Pages) LinkMail(address, wanted string, l *language.Language) ([]byte, error) {
	b := c.setup.BrandOf(address)
	tenant, _ := c.setup.TenantOf(address)
	logo := b.Picture()
	words := struct {
		brand.Palette
		Logo                                             template.HTML
		Code, Name, Subject, Before, Link, Button, After string
	}{
		b.Palette(), logo.Image(), l.Code, cmp.Or(b.Name, c.setup.NameOrganisation(c.setup.Tenant(tenant), address)), l.Text("Your sign-in link"),
		l.Text("Open this link to see your held messages, and what happened to your mail:"),
		c.sessions.MakeLink(web.Pass{Mailbox: address, Way: web.ByMail, Wanted: wanted}), l.Text("Sign in"),
		l.Text("It works for 15 minutes. If you did not ask for it, do nothing."),
	}
	var h mail.Header
	from := c.setup.Sender()
	h.SetDate(c.setup.Now())
	h.SetAddressList("From", []*mail.Address{{Name: words.Name, Address: from}})
	to, err := policy.ParseMailbox(address)
	if err != nil {
		return nil, err
	}
	h.SetAddressList("To", []*mail.Address{{Address: to.Local + "@" + to.Domain}}) // the header adds quotes
	h.SetSubject(b.Prefix(words.Subject))
	h.Set("Content-Language", l.Code)
	h.Set("Auto-Submitted", "auto-generated") // no automatic replies (RFC 3834)
	if err := h.GenerateMessageIDWithHostname(policy.DomainOf(from)); err != nil {
		return nil, err
	}
	var html bytes.Buffer
	if logo != nil || b.Colour != "" {
		if err := linkHTML.Execute(&html, words); err != nil {
			return nil, err
		}
	}
	return brand.WriteMail(h, []byte(words.Before+"\r\n\r\n"+words.Link+"\r\n\r\n"+words.After+"\r\n"), html.Bytes(), logo)
}

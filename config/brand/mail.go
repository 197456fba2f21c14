package brand

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"strings"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/mail"
)

// logoID is the Content-ID of the logo.
const logoID = "logo@brand.invalid"

// Image returns the element that shows the logo in the header of a mail, or "" for nil. The picture is a part
// of the message, so that opening it fetches nothing.
func (l *Logo) Image() template.HTML {
	if l == nil {
		return ""
	}
	size := `height="32"` // attributes, as Outlook ignores CSS here
	if l.Width > 5*l.Height {
		size = fmt.Sprintf(`width="160" height="%d"`, max(1, 160*l.Height/l.Width))
	}
	return template.HTML(`<img src="cid:` + logoID + `" alt="" ` + size +
		` style="max-width:160px;vertical-align:middle;margin-right:10px;padding:3px;border-radius:6px;background:#ffffff">`)
}

// WriteMail returns a message with a text and its HTML form. html may be empty, and logo nil.
func WriteMail(h mail.Header, text, html []byte, logo *Logo) ([]byte, error) {
	whole := part{header: textHeader("text/plain"), body: text}
	if len(html) > 0 {
		rich := part{header: textHeader("text/html"), body: html}
		if logo != nil {
			rich = multipart("related", map[string]string{"type": "text/html"}, rich, logo.part())
		}
		whole = multipart("alternative", nil, whole, rich)
	}
	for f := whole.header.Fields(); f.Next(); {
		h.Set(f.Key(), f.Value())
	}
	var out bytes.Buffer
	w, err := message.CreateWriter(&out, h.Header)
	if err == nil {
		err = whole.write(w)
	}
	return out.Bytes(), err
}

// A part has a body, or other parts.
type part struct {
	header message.Header
	body   []byte
	parts  []part
}

func textHeader(kind string) (h message.Header) {
	h.SetContentType(kind, map[string]string{"charset": "utf-8"})
	h.Set("Content-Disposition", "inline")
	h.Set("Content-Transfer-Encoding", "quoted-printable")
	return h
}

func multipart(kind string, params map[string]string, parts ...part) (p part) {
	p.header.SetContentType("multipart/"+kind, params)
	p.parts = parts
	return p
}

func (l *Logo) part() (p part) {
	p.header.SetContentType(l.Type, nil)
	p.header.SetContentDisposition("inline", map[string]string{"filename": "logo." + strings.TrimSuffix(l.Type[len("image/"):], "+xml")})
	p.header.Set("Content-Transfer-Encoding", "base64")
	p.header.Set("Content-Id", "<"+logoID+">")
	p.body = l.Data
	return p
}

func (p *part) write(w *message.Writer) (err error) {
	for i := range p.parts {
		inner, failed := w.CreatePart(p.parts[i].header)
		if failed != nil {
			return failed
		}
		err = cmp.Or(err, p.parts[i].write(inner))
	}
	if p.parts == nil {
		_, err = w.Write(p.body)
	}
	return errors.Join(err, w.Close())
}

package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/parse/textfile"
	"sluice/internal/tenant/routing"
	"sluice/internal/ui/brand"
	"sluice/policy"
	"sluice/settings"
)

// The settings page has a form for each setting. Its fields become the JSON that a program would
// send, so that both are handled by the same code.

// fillSettings saves one form of the page, or only tries its thresholds or servers.
func (c *Pages) fillSettings(q *web.Call) (any, error) {
	owner, err := c.rights.OwnerOf(q)
	if err != nil {
		return nil, err
	}
	if imports.WantsPreview(q) {
		return c.importAliases(q, owner)
	}
	if err := readUpload(q); err != nil {
		return nil, err
	}
	name := q.Form("setting")
	if !c.mayChange(q.Who, owner)[name] || name == "domains" { // a domain has its own page, which asks before it removes
		return nil, web.ErrForbidden
	}
	value, err := c.filled(q, owner, name)
	var compared *comparison
	var done *web.Note
	switch try := q.Form("do") == "try"; {
	case err != nil:
	case try && name == "thresholds":
		var t policy.Thresholds
		if err = read(name, value, &t); err == nil {
			compared, err = c.compare(q, owner, t)
		}
	case try && name == "servers":
		var servers []string
		if err = read(name, value, &servers); err == nil {
			err = c.gate.TryServers(routing.WithTLS(q.Context(), q.Form("tls")), q.Who, owner, servers, nil)
		}
		done = &web.Note{Head: "All of them answer, and accept mail for postmaster"}
	default:
		in := map[string]json.RawMessage{name: value}
		if name == "servers" && q.PostForm.Has("tls") {
			c.addFilledTLS(q, owner, in)
		}
		err = c.patch(q, owner, in)
		done = c.gate.Saved(q, web.Note{Head: "Saved"})
	}
	wrong, mendable := errors.AsType[*web.Failure](err)
	if err != nil && !mendable {
		return nil, err
	}
	page := c.settingsOf(q.Who, owner)
	page.WhatIf, page.Wrong = compared, wrong
	if name == "thresholds" && (err != nil || compared != nil) {
		page.Typed = typedThresholds(q, page.Now.Thresholds)
	}
	if err == nil {
		page.Saved = done
		c.sessions.ForgetLanguage(q, owner)
	}
	return page, err
}

// filled returns a setting's form as JSON, or null to reset it to the configuration file's value.
func (c *Pages) filled(q *web.Call, owner, name string) (json.RawMessage, error) {
	var v any
	var err error
	switch text := q.Form(name); {
	case q.Form("do") == "reset":
		return json.RawMessage("null"), nil
	case name == "thresholds":
		return c.filledThresholds(q, owner)
	case name == "digest":
		v, err = c.filledDigest(q, owner)
	case name == "brand":
		v = c.filledBrand(q, owner)
	case name == "aliases":
		v, err = c.readAliases(q.PostForm.Get(name))
	case name == "admins", name == "helpdesk":
		v, err = imports.ReadField(name, text)
	case name == "servers":
		v = withPorts(imports.Words(text))
	default:
		v = text
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// filledDigest returns the form of the setting digest, which has the time zone too. Its record replaces all that the
// configuration file has at this level. What the form leaves as it was goes on following the levels above.
func (c *Pages) filledDigest(q *web.Call, owner string) (d settings.Digests, err error) {
	none := &settings.Digests{}
	now, own, file := c.setup.InForce(owner).Digest, cmp.Or(c.setup.At(owner).Digest, none), cmp.Or(c.Site.File(owner).Digest, none)
	d.At, d.Zone = imports.Words(q.Form("digest")), own.Zone
	if zone := strings.ReplaceAll(textfile.Clean(q.Form("zone")), " ", "_"); q.PostForm.Has("zone") && zone != cmp.Or(now.Zone, "UTC") {
		if _, err := time.LoadLocation(zone); err != nil || zone == "Local" { // which each pod would read as its own
			return d, web.BadInput("zone", "There is no such time zone. Write one like Europe/Berlin, with its capitals.")
		}
		d.Zone = cmp.Or(zone, file.Zone)
	}
	if strings.HasPrefix(owner, policy.TenantOwner) && slices.Equal(d.At, now.At) {
		d.At = own.At
	}
	d.Full = own.Full
	if full := q.Form("full") == "true"; q.PostForm.Has("full") && full != isFull(now) {
		d.Full = &full
	}
	d.To, err = imports.ReadOneAddress("digest", q.Form("to"), "A digest goes to one address.")
	return d, err
}

func isFull(d *settings.Digests) bool { return d.Full != nil && *d.Full }

// addFilledTLS adds the mode in the form of the servers. If only the mode was changed, the servers go on following the
// configuration file.
func (c *Pages) addFilledTLS(q *web.Call, owner string, in map[string]json.RawMessage) {
	in["tls"] = json.RawMessage("null")
	if q.Form("do") == "reset" {
		return
	}
	if mode := q.Form("tls"); mode != "" {
		in["tls"], _ = json.Marshal(mode) // texts always can be
	}
	if q.Form("tls") != c.setup.Changed(owner).TLS && slices.Equal(withPorts(imports.Words(q.Form("servers"))), c.setup.InForce(owner).Servers) {
		delete(in, "servers")
	}
}

// thresholdNames are the thresholds on the page, in ascending order.
var thresholdNames = []string{"tag", "quarantine", "reject"}

// typedPoints returns the number in a threshold's field. Some people write a decimal comma.
func typedPoints(q *web.Call, name string) (float64, error) {
	return strconv.ParseFloat(strings.Replace(q.Form(name), ",", ".", 1), 64)
}

// filledThresholds returns only those thresholds of the form that differ from the ones in force, so
// that the others still follow the levels above. An empty field resets its threshold.
func (c *Pages) filledThresholds(q *web.Call, owner string) (json.RawMessage, error) {
	now, out := c.setup.InForce(owner).Thresholds, map[string]*float64{}
	for _, name := range thresholdNames {
		if q.Form(name) == "" {
			out[name] = nil
			continue
		}
		points, err := typedPoints(q, name)
		if err != nil {
			return nil, web.BadInput("thresholds."+name, "This is not a number.")
		}
		if set := *now.Named(name); set == nil && points != 0 || set != nil && *set != points {
			out[name] = &points
		}
	}
	return json.Marshal(out)
}

// typedThresholds returns t with the numbers typed into the form, to show them again.
func typedThresholds(q *web.Call, t policy.Thresholds) policy.Thresholds {
	for _, name := range thresholdNames {
		if points, err := typedPoints(q, name); err == nil {
			*t.Named(name) = &points
		}
	}
	return t
}

// readUpload reads a form with a file into PostForm, in memory. A file becomes a data: URL.
func readUpload(q *web.Call) error {
	parts, err := q.MultipartReader()
	if err != nil {
		return nil // an ordinary form
	}
	for {
		part, err := parts.NextPart()
		if err == io.EOF {
			return nil
		}
		var content []byte
		if err == nil {
			content, err = io.ReadAll(part) // withHeaders limits the body
		}
		if err != nil {
			return web.BadInput("", fmt.Sprintf("The file is too large, or has not arrived whole. A logo can have %d KiB.", brand.MaxLogo>>10))
		}
		if part.FileName() != "" {
			content = []byte((&brand.Logo{Data: content}).URL())
		}
		q.PostForm.Add(part.FormName(), string(content))
	}
}

// filledBrand returns the fields of the form that differ from what people have set. Without a file the logo stays.
func (c *Pages) filledBrand(q *web.Call, owner string) map[string]string {
	_, set := web.ChangedLook(c.Book, owner)
	out := map[string]string{}
	for name, was := range map[string]string{"name": set.Name, "colour": set.Colour} {
		if typed := q.Form("brand." + name); typed != was {
			out[name] = typed
		}
	}
	if logo := q.Form("brand.logo"); logo != "" || q.Form("no_logo") != "" {
		out["logo"] = logo
	}
	return out
}

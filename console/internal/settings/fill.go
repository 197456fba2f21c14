package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/config/brand"
	"sluice/config/settings"
	"sluice/config/tenant/provision"
	"sluice/console/backend"
	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/textfile"
	"sluice/policy"
)

// Each section has one form. Its changed fields become the JSON that a program would send, so that both are handled by
// the same code.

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
	return c.saveSection(q, owner, q.URL.Query().Get("section"))
}

// saveSection saves all changes in a form or none, or only tries its thresholds or servers.
func (c *Pages) saveSection(q *web.Call, owner, section string) (any, error) {
	page := c.openSection(q, owner, section)
	in, err := c.readSection(q, page)
	switch try := q.Form("do") == "try"; {
	case err != nil:
	case try && page.Section == "spam" && page.May["thresholds"]:
		page.WhatIf, err = c.trySection(q, owner, in)
	case try && page.Section == "domains" && (q.Form("servers") == "" || slices.Contains(q.PostForm["reset"], "servers")):
		err = web.BadInput("servers", "Enter the servers to test. Those that Reset brings back are tested when you save.")
	case try && page.Section == "domains" && page.May["servers"]:
		page.Saved, err = c.tryServers(q, owner)
	case try, len(in) == 0 && len(page.Fields()) == 0:
		err = web.ErrForbidden
	default:
		if err = c.patch(q, owner, in); err != nil {
			break
		}
		page = c.openSection(q, owner, section)
		page.Saved = c.confirmSaved(q, owner)
		if in["language"] != nil {
			c.sessions.ForgetLanguage(q, owner)
		}
	}
	if wrong, mendable := errors.AsType[*web.Failure](err); mendable {
		page.showError(wrong)
	} else if err != nil {
		return nil, err
	}
	return page, err
}

// tryServers tests the servers of a form as saving them would.
func (c *Pages) tryServers(q *web.Call, owner string) (*web.Note, error) {
	mode, servers := q.Form("tls"), withPorts(imports.Words(q.Form("servers")))
	test := backend.DomainTest{Owners: []string{owner}, Servers: servers, TLS: mode, Began: time.Now()}
	if err := c.gate.TryServers(q.Context(), q.Who, backend.ServerTest{Owner: owner, TLS: mode, IsMove: true}, servers, nil); err != nil {
		return nil, err
	}
	c.gate.WarnOfServers(q.Context(), q, test)
	if len(q.Once.Warnings) > 0 {
		return &web.Note{Class: "soon", Head: "All of them answer, but read this before you save"}, nil
	}
	return &web.Note{Head: "All of them answer, and accept mail for postmaster"}, nil
}

func (c *Pages) confirmSaved(q *web.Call, owner string) *web.Note {
	return c.gate.Saved(q, web.Note{Head: c.gate.SavedFor(q, owner)})
}

// showError puts an error beside its field, or else above the form.
func (p *SettingsPage) showError(wrong *web.Failure) {
	all := p.Fields()
	i := slices.IndexFunc(all, func(f *field) bool { return wrong.Field == f.Name || wrong.Field == f.setting+"."+f.Name })
	if i < 0 {
		i = slices.IndexFunc(all, func(f *field) bool { return strings.HasPrefix(wrong.Field, f.setting) })
	}
	p.Saved, p.Wrong = nil, wrong
	if i >= 0 {
		all[i].Wrong, p.Wrong = wrong.Text, &web.Failure{Field: all[i].Name}
	}
}

// edits has the changed fields of one setting, by name. Nil: reset.
type edits map[string]*string

// readSection returns the JSON of the settings that a form changes. It puts what was typed into the page's fields.
func (c *Pages) readSection(q *web.Call, page *SettingsPage) (map[string]json.RawMessage, error) {
	all, now := map[string]edits{}, page.Shown()
	for _, f := range page.Fields() {
		if !f.IsSet && slices.Contains(q.PostForm["reset"], f.Name) { // it is reset already, as after a double click
			q.PostForm.Set("was."+f.Name, f.Was)
		}
	}
	outdated, conflict := q.Merge(now)
	for _, f := range page.Fields() {
		if q.PostForm.Has(f.Name) {
			f.Value = q.Typed(f.Name)
		}
		f.IsOutdated = slices.Contains(outdated, f.Name)
		if f.IsOutdated {
			f.Wrong, conflict = web.Outdated, web.Conflict(f.Name, web.Outdated)
		}
		f.IsReset = slices.Contains(q.PostForm["reset"], f.Name)
		if !f.IsReset && web.AsTyped(f.Value) == web.AsTyped(f.Was) {
			continue
		}
		if all[f.setting] == nil {
			all[f.setting] = edits{}
		}
		all[f.setting][f.Name] = &f.Value
		if f.IsReset {
			all[f.setting][f.Name] = nil
		}
	}
	for was := range q.PostForm {
		name, is := strings.CutPrefix(was, "was.")
		isChanged := q.PostForm.Has(name) && q.Typed(name) != q.Typed(was) || slices.Contains(q.PostForm["reset"], name)
		if _, known := now[name]; is && isChanged && !known {
			return nil, web.ErrForbidden // the right has ended since the page was opened
		}
	}
	if conflict != nil {
		return nil, conflict
	}
	if q.PostForm.Has("aliases") { // without a preview they are saved at once, like mailboxes
		all["aliases"] = edits{"aliases": new(q.PostForm.Get("aliases"))}
	}
	in := map[string]json.RawMessage{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		value, err := c.filled(q.Who, page, name, all[name])
		if err != nil {
			return nil, err
		}
		in[name], _ = json.Marshal(value) // texts, finite numbers and checked JSON always can be
	}
	return in, nil
}

// Shown returns the saved values of the section's form. Aliases can be too many to send twice, so a checksum stands for them.
func (p *SettingsPage) Shown() web.Shown {
	all := web.Shown{}
	if p.Section == "aliases" {
		all["list"] = fmt.Sprint(crc32.ChecksumIEEE(fmt.Append(nil, p.Set.Aliases)))
	}
	for _, f := range p.Fields() {
		if !f.IsLocked {
			all[f.Name] = f.Was
		}
	}
	return all
}

// filled returns the value of a setting after some edits, or nil to reset it.
func (c *Pages) filled(p *web.Person, page *SettingsPage, name string, e edits) (any, error) {
	_, isKey := provision.FindKey(page.Owner, name)
	switch text := e[name]; {
	case name == "thresholds":
		return filledThresholds(page.Now.Thresholds, e)
	case name == "digest":
		return filledDigest(page, e)
	case name == "brand":
		return filledBrand(e), nil
	case text == nil, *text == "" && (name == "tls" || name == "llm"):
		return nil, nil
	case isKey:
		return c.filledKey(page.Owner, name, *text)
	case name == "aliases":
		return readAliases(*text, "", c.routed(p, page.Owner))
	case name == "admins", name == "helpdesk":
		return imports.ReadField(name, *text)
	case name == "servers":
		return imports.Words(*text), nil
	}
	return e[name], nil
}

// filledDigest returns the setting digest. Its record replaces all that the configuration file has at this level, so
// it repeats those parts. The others go on following the levels above.
func filledDigest(page *SettingsPage, e edits) (_ any, err error) {
	file := cmp.Or(page.File.Digest, &settings.Digests{})
	d, now := *cmp.Or(page.Set.Digest, file), page.Now.Digest
	if text, is := e["digest"]; is && text == nil {
		d.At = file.At
	} else if is && (!strings.HasPrefix(page.Owner, policy.TenantOwner) || !slices.Equal(imports.Words(*text), now.At)) {
		d.At = append([]string{}, imports.Words(*text)...)
	}
	if text, is := e["zone"]; is && (text == nil || *text == "") {
		d.Zone = file.Zone
	} else if is && *text != cmp.Or(now.Zone, "UTC") {
		d.Zone = strings.ReplaceAll(textfile.Clean(*text), " ", "_")
		if _, err := time.LoadLocation(d.Zone); err != nil || d.Zone == "Local" { // which each pod would read as its own
			return nil, web.BadInput("zone", "There is no such time zone. Write one like Europe/Berlin, with its capitals.")
		}
	}
	if text, is := e["full"]; is && text == nil {
		d.Full = file.Full
	} else if is && (*text == "true") != (now.Full != nil && *now.Full) {
		d.Full = new(*text == "true")
	}
	if text, is := e["to"]; is {
		d.To, err = imports.ReadOneAddress("digest.to", *cmp.Or(text, &file.To), "A digest goes to one address.")
	}
	if maps.Equal(formatDigest(&d), formatDigest(file)) {
		return nil, err
	}
	return d, err
}

// thresholdNames are the thresholds on the page, in ascending order.
var thresholdNames = []string{"tag", "quarantine", "reject"}

// parsePoints returns the number in a field. Some people write a decimal comma.
func parsePoints(field, text string) (float64, error) {
	points, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	if err != nil || math.IsNaN(points) || math.IsInf(points, 0) {
		return 0, web.BadInput(field, "This is not a number.")
	}
	return points, nil
}

// filledThresholds returns only those thresholds of the form that differ from the ones in force, so
// that the others still follow the levels above. An empty field resets its threshold.
func filledThresholds(now policy.Thresholds, e edits) (any, error) {
	out := map[string]*float64{}
	for _, name := range thresholdNames {
		if text, is := e[name]; !is {
			continue
		} else if text == nil || *text == "" {
			out[name] = nil
		} else if points, err := parsePoints("thresholds."+name, *text); err != nil {
			return nil, err
		} else if points != *cmp.Or(*now.Named(name), new(0.0)) {
			out[name] = &points
		}
	}
	return out, nil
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

func filledBrand(e edits) edits {
	out := edits{}
	for name, text := range e {
		out[strings.TrimPrefix(name, "brand.")] = text
	}
	return out
}

package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"sluice/internal/ui/brand"
	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/settings"
)

// A Brand is the name, logo and colour of pages and mails. An empty field is not set.
type Brand = brand.Brand

// ChangedLook returns the language and the brand that people have set at an owner's own level.
func ChangedLook(book Book, owner string) (code string, b Brand) {
	for _, r := range book.Of(owner, settings.Language) {
		code = r.Value
	}
	if !strings.HasPrefix(owner, policy.TenantOwner) {
		return code, b
	}
	fields := map[string]*string{"name": &b.Name, "logo": &b.Logo, "colour": &b.Colour}
	for _, r := range book.Of(owner, settings.Brand) {
		if field := fields[r.Name]; field != nil {
			*field = r.Value
		}
	}
	return code, b
}

func changeLanguage(_ *Console, owner string, raw json.RawMessage) ([]settings.Change, error) {
	var code string
	err := read("language", raw, &code)
	return []settings.Change{{Owner: owner, Kind: settings.Language, Value: code}}, err
}

// changeBrand returns the changes of those fields that raw names. null and "" reset one.
func changeBrand(_ *Console, owner string, raw json.RawMessage) (all []settings.Change, err error) {
	var in map[string]string
	if err := read("brand", raw, &in); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(in)) {
		all = append(all, settings.Change{Owner: owner, Kind: settings.Brand, Name: name, Value: in[name]})
		if settings.Validate(settings.Change{Owner: owner, Kind: settings.Brand, Name: name}) != nil {
			break // saving says what is wrong
		}
	}
	return all, nil
}

// readUpload reads a form with a file into PostForm, in memory. A file becomes a data: URL.
func (q *call) readUpload() error {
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
			return badInput("", fmt.Sprintf("The file is too large, or has not arrived whole. A logo can have %d KiB.", brand.MaxLogo>>10))
		}
		if part.FileName() != "" {
			content = []byte((&brand.Logo{Data: content}).URL())
		}
		q.PostForm.Add(part.FormName(), string(content))
	}
}

// filledBrand returns the fields of the form that differ from what people have set. Without a file the logo stays.
func (c *Console) filledBrand(q *call, owner string) map[string]string {
	_, set := ChangedLook(c.Book, owner)
	out := map[string]string{}
	for name, was := range map[string]string{"name": set.Name, "colour": set.Colour} {
		if typed := q.form("brand." + name); typed != was {
			out[name] = typed
		}
	}
	if logo := q.form("brand.logo"); logo != "" || q.form("no_logo") != "" {
		out["logo"] = logo
	}
	return out
}

// brandOf returns the brand in force for an owner's tenant.
func (c *Console) brandOf(owner string) Brand {
	tenant, _ := c.tenantOf(owner)
	return c.resolver.InForce(policy.TenantOwner + tenant).Brand
}

// A look is the brand of a page.
type look struct {
	Name        string // "": none is set
	Logo, Sheet string // paths; "": Sluice's own
}

// Look returns the brand of the page.
func (v *view) Look() look {
	if v.look == nil {
		b := v.console.brandOf(v.reader)
		v.look = &look{Name: b.Name}
		if b.Colour != "" {
			v.look.Sheet = brandPath + "colour/" + strings.TrimPrefix(b.Colour, "#")
		}
		if b.Logo != "" {
			v.look.Logo = brandPath + "logo/" + versionOf(b.Logo) + "?tenant=" + url.QueryEscape(v.tenant().Name)
		}
	}
	return *v.look
}

// House returns the name of the service, or else that of the organisation.
func (v *view) House() string { return cmp.Or(v.Look().Name, titleOf(v.tenant())) }

// brandPath is the prefix of logos and style sheets. Their paths change with them, so browsers can keep them.
const brandPath = "/brand/"

func versionOf(logo string) string { return fmt.Sprintf("%016x", xxh3.HashString(logo)) }

// serveBrand serves a logo or a style sheet to anybody: refused senders see them too.
func (c *Console) serveBrand(w http.ResponseWriter, r *http.Request) {
	var content []byte
	h, version := w.Header(), r.PathValue("version")
	switch r.PathValue("kind") {
	case "colour":
		if colour, err := brand.ParseColour(version); err == nil {
			h.Set("Content-Type", staticTypes[".css"])
			content = []byte(Brand{Colour: colour}.Palette().CSS())
		}
	case "logo":
		c.resolver.Refresh()
		b := c.brandOf(policy.TenantOwner + r.URL.Query().Get("tenant"))
		if versionOf(b.Logo) != version {
			break
		}
		if logo := b.Picture(); logo != nil {
			h.Set("Content-Type", logo.Type)
			// Should an SVG's script ever pass the check, it does not run.
			h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox")
			content = logo.Data
		}
	}
	if content == nil {
		http.NotFound(w, r)
		return
	}
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	_, _ = w.Write(content) // fails if the client has gone
}

// LanguageChoices returns the options of the setting language. Here is set in that of the owner's own level.
func (v *view) LanguageChoices() (all []languageLink) {
	for _, l := range language.All {
		all = append(all, languageLink{Language: l, Here: l.Code == v.Data.(*settingsPage).Set.Language})
	}
	return all
}

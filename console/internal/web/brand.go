package web

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/zeebo/xxh3"

	"sluice/config/brand"
	"sluice/console/backend"
	"sluice/policy"
)

// BrandOf returns the brand in force for an owner's tenant.
func (c *Setup) BrandOf(owner string) brand.Brand {
	tenant, _ := c.TenantOf(owner)
	return c.Resolver.InForce(policy.TenantOwner + tenant).Brand
}

// A look is the brand of a page.
type look struct {
	Name        string // "": none is set
	Logo, Sheet string // paths; "": Sluice's own
}

// Look returns the brand of the page.
func (v *View) Look() look {
	if v.look == nil {
		b := v.server.setup.BrandOf(v.reader)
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
func (v *View) House() string {
	if page, is := v.Data.(interface{ Organisation() string }); is {
		return cmp.Or(v.Look().Name, page.Organisation())
	}
	return cmp.Or(v.Look().Name, v.server.setup.NameOrganisation(v.tenant(), v.reader))
}

// NameOrganisation returns the name that the digest of a tenant's address has, unless a brand gives another.
func (c *Setup) NameOrganisation(t backend.Tenant, address string) string {
	if _, ours := c.TenantOf(address); !ours {
		address = ""
	}
	return cmp.Or(t.Title, brand.NameOrganisation(t.Name, address), TitleOf(t))
}

// brandPath is the prefix of logos and style sheets. Their paths change with them, so browsers can keep them.
const brandPath = "/brand/"

func versionOf(logo string) string { return fmt.Sprintf("%016x", xxh3.HashString(logo)) }

// serveBrand serves a logo or a style sheet to anybody: refused senders see them too.
func (c *server) serveBrand(w http.ResponseWriter, r *http.Request) {
	var content []byte
	h, version := w.Header(), r.PathValue("version")
	switch r.PathValue("kind") {
	case "colour":
		if colour, err := brand.ParseColour(version); err == nil {
			h.Set("Content-Type", staticTypes[".css"])
			content = []byte(brand.Brand{Colour: colour}.Palette().CSS())
		}
	case "logo":
		c.setup.Resolver.Refresh()
		b := c.setup.BrandOf(policy.TenantOwner + r.URL.Query().Get("tenant"))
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

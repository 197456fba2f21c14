package origin

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"

	"golang.org/x/net/publicsuffix"

	"sluice/filter/sites"
	"sluice/fingerprint"
	"sluice/mail/dnsname"
)

// Parts are links and files as sketches have them. Calls have them as JSON.
type Parts struct {
	Links []uint64   `json:"links,omitempty"`
	Files [][16]byte `json:"files,omitempty"`
}

// A Target has the parts that a person searches for, and their names.
type Target struct {
	Parts      `json:"-"`
	Domains    []string `json:"domains,omitempty"`
	SHA256     []string `json:"sha256,omitempty"`
	Unsearched []string `json:"unsearched,omitempty"` // hosts and hashes that no sketch can have
}

// NewTarget returns what sketches have of links to some hosts, and of files with some hashes. Stored sketches outlast a
// change of the secret, so it takes the seeds of earlier secrets too.
func NewTarget(seeds []fingerprint.Seed, known *sites.List, hosts []string, hashes [][]byte) (t Target, _ error) {
	for _, host := range hosts {
		domain := host
		if !dnsname.IsIP(host) {
			domain, _ = publicsuffix.EffectiveTLDPlusOne(host) // a public suffix has none
		}
		if domain == "" || known.Of(host)&(sites.Short|sites.Hosting) != 0 { // module fuzzy leaves these out
			t.Unsearched = append(t.Unsearched, host)
		} else if !slices.Contains(t.Domains, domain) {
			t.Domains = append(t.Domains, domain)
		}
	}
	var sums [][sha256.Size]byte
	for _, hash := range hashes {
		if len(hash) == sha256.Size {
			sums, t.SHA256 = append(sums, [sha256.Size]byte(hash)), append(t.SHA256, hex.EncodeToString(hash))
		} else {
			t.Unsearched = append(t.Unsearched, hex.EncodeToString(hash))
		}
	}
	for _, seed := range seeds {
		if err := t.add(seed, t.Domains, sums); err != nil {
			return t, err
		}
	}
	return t, nil
}

// add adds the hashes of some domains and files under one seed.
func (p *Parts) add(seed fingerprint.Seed, domains []string, sums [][sha256.Size]byte) error {
	c, err := fingerprint.New(fingerprint.Config{Memory: fingerprint.LeastMemory, Seed: seed})
	if err != nil {
		return err
	}
	for _, domain := range domains {
		b := c.Builder()
		b.Link(domain, domain, "")
		p.Links = append(p.Links, b.Finish().Links[0])
		b.Close()
	}
	for _, sum := range sums {
		b := c.Builder()
		b.File(sum, math.MaxInt64)
		p.Files = append(p.Files, b.Finish().Files...)
		b.Close()
	}
	return c.Close()
}

// ListLinks returns the hashes that are kept of the domains and pages to which a message links.
func (o *Origin) ListLinks() []uint64 {
	if p, ok := o.parse(); ok {
		return p.join().Links
	}
	return nil
}

// join returns the parts of both sketches. That without the template may have some for which the whole had no room.
func (p parsed) join() Parts {
	if p.own == nil {
		return Parts{p.whole.Links, p.whole.Files}
	}
	links := slices.Concat(p.whole.Links, p.own.Links)
	slices.Sort(links)
	return Parts{slices.Compact(links), slices.Concat(p.whole.Files, p.own.Files)}
}

// match is the matcher for messages that have any of the parts.
func (p *Parts) match(other parsed) (c Copy, ok bool) {
	has := other.join()
	for i, link := range p.Links {
		if slices.Contains(has.Links, link) {
			c.Link, c.Links = true, c.Links|1<<i
		}
	}
	c.File = overlap(p.Files, has.Files)
	return c, c.Link || c.File
}

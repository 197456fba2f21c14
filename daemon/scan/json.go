package scan

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"io"

	"sluice/filter"
	"sluice/policy/tally"
	"sluice/stream/mime"
)

// Scripts rely on these names.
type (
	// JSON is the result for one message.
	JSON struct {
		File        string        `json:"file"`
		Disposition string        `json:"disposition"`
		Rule        string        `json:"rule"`
		Score       float64       `json:"score"`
		Findings    []findingJSON `json:"findings"`
		Lines       []tally.Item  `json:"lines"`
		Parts       []partJSON    `json:"parts"`
		Auth        *authJSON     `json:"auth,omitempty"`         // with --online
		MailingList string        `json:"mailing_list,omitempty"` // likewise
	}
	findingJSON struct {
		Module string  `json:"module"`
		Rule   string  `json:"rule"`
		Score  float64 `json:"score"` // as the recipient's policy counts it
		Place  string  `json:"place"`
		Detail string  `json:"detail"`
		Entry  string  `json:"entry,omitempty"` // of an allow or block list
	}
	partJSON struct {
		Path   string `json:"path"`
		Type   string `json:"type"`
		Name   string `json:"name"`
		Size   int64  `json:"size"`
		SHA256 string `json:"sha256"` // of leaves
	}
)

// json prints the result as an object on one line.
func (r *Result) json(out io.Writer) {
	o := JSON{
		File: r.file, Disposition: r.disposition.Action.String(), Rule: r.disposition.Rule,
		Score: r.disposition.Score, Findings: []findingJSON{}, Lines: append([]tally.Item{}, r.lines...), Parts: []partJSON{}, MailingList: r.mailingList(),
	}
	for i, f := range r.Findings {
		o.Findings = append(o.Findings, findingJSON{f.Module, f.Rule, r.effects[i].Score, f.Place, f.Detail, r.entryOf(&f)})
	}
	for _, p := range r.Parts {
		// The type is the declared one, or for members of archives the recognised one.
		one := partJSON{Path: p.Path, Type: cmp.Or(first(p.Declared), first(p.Types)), Name: first(p.Names), Size: p.Size}
		if p.Kind == mime.Leaf {
			one.SHA256 = hex.EncodeToString(p.SHA256[:])
		}
		o.Parts = append(o.Parts, one)
	}
	if r.online {
		o.Auth = authOf(r.identities)
	}
	_ = json.NewEncoder(out).Encode(o) // only out can fail
}

// first returns the first text, or "".
func first[T ~string](texts []T) string {
	if len(texts) == 0 {
		return ""
	}
	return string(texts[0])
}

// authJSON has the results of SPF, DKIM and DMARC. Scripts rely on its names.
type (
	authJSON struct {
		SPF   *identityJSON  `json:"spf"` // null: not asked, since there is no --ip or it is exempt
		DKIM  []identityJSON `json:"dkim"`
		DMARC *identityJSON  `json:"dmarc"` // null: nothing passed, and without SPF nothing can fail
	}
	identityJSON struct {
		Result   string `json:"result"`
		Domain   string `json:"domain"`
		Selector string `json:"selector,omitempty"` // dkim
		Policy   string `json:"policy,omitempty"`   // dmarc: what the domain asks for if it fails
		Reason   string `json:"reason,omitempty"`
	}
)

func authOf(identities []filter.Identity) *authJSON {
	all := &authJSON{DKIM: []identityJSON{}}
	for _, i := range identities {
		one := identityJSON{i.Result, i.Domain, i.Selector, i.Policy, i.Reason}
		switch i.Method {
		case "spf":
			all.SPF = &one
		case "dkim":
			all.DKIM = append(all.DKIM, one)
		case "dmarc":
			all.DMARC = &one
		}
	}
	return all
}

package mail

import (
	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
)

const forwardingPath = "/forwarding"

// allowForwarding turns the top level's rule against foreign senders off, or leaves it to the file again. A person then
// sees the story again on which the button was.
func (c *Pages) allowForwarding(q *web.Call) (any, error) {
	var in struct {
		On *bool `json:"on"`
	}
	if q.Form("on") == "true" {
		in.On = new(true)
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	if in.On == nil {
		return nil, web.BadInput("on", "This must be true or false.")
	}
	change := settings.Change{Owner: policy.Everybody, Kind: backend.ForwardingKind}
	if *in.On {
		change.Value = "yes"
	}
	if err := c.gate.Save(q, []settings.Change{change}); err != nil {
		return nil, err
	}
	if q.JSON {
		return in, nil
	}
	q.SetPathValue("id", q.Form("id"))
	page, err := c.story(q)
	if err != nil {
		return web.Redirect("/changes"), nil // which shows that it is saved
	}
	page.(*story).Saved = c.gate.Saved(q, web.Note{Head: "Saved"})
	return page, nil
}

// mayBeForwarded reports whether the rule against foreign senders has stopped outgoing mail, or would have.
func (s *story) mayBeForwarded() bool { return s.Rule == policy.RuleOutgoingSender }

// AllowsForwarding reports whether an operator has allowed forwarding in the console.
func (v *view) AllowsForwarding() bool {
	return len(v.pages.Book.Of(policy.Everybody, backend.ForwardingKind)) > 0
}

// mayAllowForwarding reports whether the reader may do that.
func (v *view) mayAllowForwarding() bool {
	return v.pages.rights.MaySet(v.Call.Who, policy.Everybody, backend.ForwardingKind)
}

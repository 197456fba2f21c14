package attachment

import (
	"slices"

	"sluice/filter"
	"sluice/policy"
)

// mostFindings is the number of findings after which a message gets only those that decide: 50,
// enough for the log, while an archive may have thousands of bad files. Then each list still gets
// its first refusal, which decides for its recipients.
const mostFindings = 50

// A share is a group of a message's recipients who have the same list.
type share struct {
	list    *List
	only    any  // their Scope.Attachments
	refused bool // a finding that refuses has been published for them

	// For the finding that is being published.
	detail string
	gets   bool
}

// addRecipient adds a recipient with this policy.
func (s *scanner) addRecipient(scope *policy.Scope) {
	only := scope.Attachments()
	if slices.ContainsFunc(s.shares, func(one share) bool { return one.only == only }) {
		return
	}
	list, own := only.(*List)
	if !own {
		list = DefaultList
	}
	s.shares = append(s.shares, share{list: list, only: only})
}

// publish publishes a finding about a part for all recipients. Name is the file name that the
// finding is about, or "".
func (s *scanner) publish(rule int, p *filter.Part, name, detail string) {
	s.publishIf(rule, p, name, func(*List) (string, bool) { return detail, true })
}

// publishIf publishes a finding for the recipients whose lists refuse the part. Its detail is the
// word that refuses returns. publishIf reports whether any list refuses the part.
func (s *scanner) publishIf(rule int, p *filter.Part, name string, refuses func(*List) (word string, refused bool)) (any bool) {
	for i := range s.shares {
		one := &s.shares[i]
		one.detail, one.gets = refuses(one.list)
		any = any || one.gets
	}
	if any {
		_, usual := refuses(DefaultList)
		s.publishForSome(&Rules[rule], p, name, !usual)
	}
	return any
}

// publishForSome publishes a finding for the shares that get it: a single one for all recipients
// if every share gets it, or else one for each share. local is set if DefaultList would not refuse the part.
func (s *scanner) publishForSome(r *filter.Rule, p *filter.Part, name string, local bool) {
	n := 0
	for i := range s.shares {
		one := &s.shares[i]
		one.gets = one.gets && s.isNew(r, p.Path, one)
		if one.gets {
			one.refused = one.refused || r.Force != policy.Deliver
			n++
		}
	}
	if n == 0 {
		return
	}
	f := r.Finding(p)
	f.Local = local
	if name != "" {
		f.File = p.FileCalled(name)
	}
	for i := range s.shares {
		one := &s.shares[i]
		if !one.gets {
			continue
		}
		f.Detail, f.Found = one.detail, one.detail
		if n < len(s.shares) {
			f.Only = one.only
		}
		s.said = append(s.said, f)
		s.channel.Publish(f)
		if n == len(s.shares) {
			return
		}
	}
}

// isNew reports whether a share needs a finding of r about this place. Rules with a score count
// once a message. Others count once for each place and detail.
func (s *scanner) isNew(r *filter.Rule, place string, one *share) bool {
	if len(s.said) >= mostFindings && (one.refused || r.Force == policy.Deliver) {
		return false
	}
	return !slices.ContainsFunc(s.said, func(said policy.Finding) bool {
		return said.Rule == r.Name && (said.Only == nil || said.Only == one.only) &&
			(r.Score != 0 || said.Place == place && said.Detail == one.detail)
	})
}

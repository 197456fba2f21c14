package llm

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/correspondents"
	"sluice/filter/sender"
	"sluice/policy"
)

// An Arrival is what is known of a message besides its content. It has neither a standing nor a score, so that no report
// and no filter can change what is private.
type Arrival struct {
	Policy     *policy.Snapshot
	To         []policy.Mailbox // our recipients, as the sender has named them
	From       sender.Sender
	Identities []filter.Identity
	Internal   bool // a stored message has never been outside the site
	Written    correspondents.Written
}

// The errors of CheckPrivacy.
var (
	errUnsure      = errors.New("it is not known who has turned the model off")
	errNoRecipient = errors.New("its header names none of your recipients, and some have turned the model off")
	errOff         = errors.New("llm.spam and llm.fraud are off for its recipient")
	errOwn         = errors.New("it comes from your own domains or networks")
	errAnswer      = errors.New("it may answer or quote your own mail")
)

// CheckPrivacy returns why nothing of the message may leave the host, or nil. It decides for live and for stored mail.
func (x *Message) CheckPrivacy(a Arrival) error {
	p := a.Policy
	if len(a.To) == 0 {
		for owner := range p.Owners() {
			if IsOff(ListLevels(p, owner)) {
				return errNoRecipient
			}
		}
	}
	switch {
	case p.Incomplete(), x.module.Outdated != nil && x.module.Outdated():
		return errUnsure
	case slices.ContainsFunc(a.To, func(to policy.Mailbox) bool { return isOffOnTheWay(p, to) }):
		return errOff
	case x.isOwn(&a):
		return errOwn
	case x.mayAnswer(&a):
		return errAnswer
	}
	return nil
}

// holds reports whether a domain is one of ours. A recipient's is, although its route may be "*".
func (a *Arrival) holds(domain string) bool {
	_, held := a.Policy.HolderOf(domain)
	return held || slices.ContainsFunc(a.To, func(to policy.Mailbox) bool { return strings.EqualFold(to.Domain, domain) })
}

// isOwn reports whether the site has written the message. A From that could not be checked is taken at its word.
func (x *Message) isOwn(a *Arrival) bool {
	from := a.From
	if from.Name == "" && (!from.Outside || hasDNSFailed(from, a.Identities)) {
		from.Name = sender.NameOf(from.Author, x.module.Sites)
	}
	_, holdsAuthor := a.Policy.HolderOf(policy.DomainOf(from.Author))
	return a.Internal || !from.Outside && filter.Within(x.module.Exempt, from.Client) || from.Name != "" && (holdsAuthor || a.holds(from.Name))
}

// hasDNSFailed reports whether From may lack its proof only for that reason.
func hasDNSFailed(from sender.Sender, identities []filter.Identity) bool {
	return from.Author != "" && slices.ContainsFunc(identities, func(i filter.Identity) bool {
		return i.Result == "temperror" && filter.RegisteredDomain(i.Domain) == filter.RegisteredDomain(policy.DomainOf(from.Author))
	})
}

// quotedAuthor matches how mail programs name the author of what they quote: by a header field in the user's language,
// or as in "Ann <ann@example.test> wrote:". Either group is the domain.
var quotedAuthor = regexp.MustCompile(`(?i)(?:^|\PL)(?:from|return-path|von|de|da|van|od|fra|från|от|差出人|发件人)\*? ?[:：][^@:]{1,100}(?:mailto:[^@ ]+)?@([\pL\d.-]*\pL)` +
	`|@([\pL\d.-]*\pL)(?: ?>(?-i:[\p{Ll}\p{Lo} ,)]{0,25})| wrote)[:：]`)

// mayAnswer reports whether the message answers or quotes our own mail, or whether that cannot be ruled out. Even where
// sent mail is remembered, some is older than that memory. So a reply is only disbelieved if it quotes nothing.
func (x *Message) mayAnswer(a *Arrival) bool {
	if a.Written == correspondents.Yes || x.isNotice || x.header.IsBounce(sender.ReadFrom(x.from), x.isNull) ||
		x.hasParent && a.Written == correspondents.Unknown || (x.hasParent || x.hasThread) && x.body.Quotes {
		return true
	}
	return slices.ContainsFunc(quotedAuthor.FindAllStringSubmatch(x.readShown(), -1), func(m []string) bool { return a.holds(m[1] + m[2]) })
}

package imports

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/textfile"
	"sluice/policy"
	"sluice/policy/addrlist"
	"sluice/policy/mailaddr"
	"sluice/tracking"
)

// Reasons are the sentences for the causes of package addrlist. They are keys of package language.
var Reasons = map[addrlist.Cause]string{
	addrlist.Word:        "This is not an entry: neither an address nor a domain.",
	addrlist.Invalid:     "This is not a valid address or domain.",
	addrlist.Encoding:    "This has a damaged character.",
	addrlist.Star:        "A star is no pattern here: write the whole address, or only the domain.",
	addrlist.Split:       "A space or comma seems to stand within the address.",
	addrlist.Link:        "This is a link: write only its domain.",
	addrlist.OtherList:   "The word “{1}” asks for something else than this list does.",
	addrlist.TwoColumns:  "Two columns have addresses: paste only the right one.",
	addrlist.WithNetwork: "This is a sender and a network: join them with a space, or give each a line.",
	addrlist.NotAddress:  "This is not a mail address.",
	addrlist.NotDomain:   "This is not a domain.",
	addrlist.TooLong:     "This line is longer than one megabyte.",
	addrlist.Heading:     "This seems to be a heading.",
	addrlist.Title:       "This seems to be a heading.",
	addrlist.NoAddress:   "This has no address.",
	addrlist.Beside:      "This stands in a name, a remark or another column.",
	addrlist.Off:         "Its row seems to be switched off.",
	addrlist.Several:     "Every entry of this line was taken: remove those that are only names or remarks.",
	addrlist.NoDot:       "The domain has no dot, so no mail from the internet matches.",
	addrlist.WWW:         "Mail seldom comes from “www”: you may mean the domain without it.",
	addrlist.Scripts:     "The address mixes alphabets: a name may have run into it.",
	addrlist.Prefix:      "A bullet, a number, a label or a wildcard seems to have become a part of the address.",
	addrlist.CutOff:      "An ellipsis follows, so the entry or the list may be cut off.",
	addrlist.Ending:      "No known domain has this ending: check its spelling.",
	addrlist.Registry:    "Mail seldom comes from this ending alone: write “{1}” for the domains below it.",
	addrlist.ListID:      "This seems to be the id of a mailing list, which never matches: write “{1}”.",
	addrlist.OneTime:     "This address was made for one message: write “{1}” for the next ones.",
}

const notANetwork = "This is not a valid network, such as 192.0.2.0/24."

// A Remark is about a piece of pasted text that was left out, or is doubtful.
type Remark struct {
	addrlist.Note
	Reason string `json:"reason"` // in English
}

// Sentence returns the reason with {1} in place of Word.
func (r Remark) Sentence() string {
	if errors.Is(r.Err, policy.ErrEntryNet) || errors.Is(r.Err, policy.ErrEntryBits) || errors.Is(r.Err, policy.ErrEntryMany) {
		return notANetwork
	}
	return cmp.Or(Reasons[r.Cause], tracking.Sentence(r.Note.Reason())) // only staff get other causes
}

func NewRemark(n addrlist.Note) Remark {
	r := Remark{Note: n}
	r.Reason = strings.Replace(r.Sentence(), "{1}", n.Word, 1)
	return r
}

// ReadField returns the addresses in the text of a setting's field. These get rights or mail, so whatever is
// left out or doubtful is an error.
func ReadField(field, text string) ([]string, error) {
	found, _, err := AdmitText(text, addrlist.Options{Want: addrlist.Address})
	if err != nil {
		return nil, err
	}
	for _, n := range slices.Concat(found.LeftOut, found.Doubts) {
		switch n.Cause {
		case addrlist.Heading, addrlist.Scripts:
			continue
		case addrlist.Word, addrlist.Title, addrlist.NoAddress, addrlist.Star, addrlist.Link:
			n.Cause, n.Err = addrlist.NotAddress, nil
		case addrlist.Several:
			return nil, web.BadInput(field, strconv.Quote(n.Text)+": These addresses may be two columns. Write one on each line.")
		case addrlist.NoDot, addrlist.Prefix:
			if _, err := mailaddr.Normal(text); err == nil && !strings.Contains(text, "\n") {
				continue // as an item of JSON, or alone, it is meant so
			}
		}
		return nil, web.BadInput(field, strconv.Quote(n.Text)+": "+NewRemark(n).Reason)
	}
	return found.Texts(), nil
}

// ReadOneAddress is ReadField for a field with one address, or none.
func ReadOneAddress(field, text, tooMany string) (string, error) {
	all, err := ReadField(field, text)
	switch {
	case err != nil:
		return "", err
	case len(all) > 1:
		return "", web.BadInput(field, tooMany)
	case len(all) == 0 && textfile.Trim(text) != "":
		return "", web.BadInput(field, Reasons[addrlist.NotAddress])
	}
	return strings.Join(all, ""), nil
}

// ReadStaff returns the addresses of admins or of the helpdesk, of which one item may have several.
func ReadStaff(kind string, items []string) (people []string, err error) {
	for _, item := range items {
		some, err := ReadField(kind, item)
		if err != nil {
			return nil, err
		}
		people = append(people, some...)
	}
	return people, nil
}

// Words returns the words of a field, separated by white space, commas or semicolons; never nil.
func Words(text string) []string {
	return append([]string{}, strings.FieldsFunc(addrlist.Fold(text), func(r rune) bool { return strings.ContainsRune(" ,;\r\n\t", r) })...)
}

// ByDomain returns a function that answers for an address as f does for its domain, and asks f once for each.
func ByDomain(f func(domain string) bool) func(address string) bool {
	answers := map[string]bool{}
	return func(address string) bool {
		domain := policy.DomainOf(address)
		answer, asked := answers[domain]
		if !asked {
			answer = f(domain)
			answers[domain] = answer
		}
		return answer
	}
}

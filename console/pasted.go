package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/parse/addrlist"
	"sluice/internal/parse/textfile"
	"sluice/policy"
	"sluice/tracking"
)

// reasons are the sentences for the causes of package addrlist. They are keys of package language.
var reasons = map[addrlist.Cause]string{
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
}

const notANetwork = "This is not a valid network, such as 192.0.2.0/24."

// A remark is about a piece of pasted text that was left out, or is doubtful.
type remark struct {
	addrlist.Note
	Reason string `json:"reason"` // in English
}

// Sentence returns the reason with {1} in place of Word.
func (r remark) Sentence() string {
	if errors.Is(r.Err, policy.ErrEntryNet) || errors.Is(r.Err, policy.ErrEntryBits) || errors.Is(r.Err, policy.ErrEntryMany) {
		return notANetwork
	}
	return cmp.Or(reasons[r.Cause], tracking.Sentence(r.Note.Reason())) // only staff get other causes
}

func newRemark(n addrlist.Note) remark {
	r := remark{Note: n}
	r.Reason = strings.Replace(r.Sentence(), "{1}", n.Word, 1)
	return r
}

// An intake says what became of text that was added to a list.
type intake struct {
	Taken   []string `json:"taken,omitempty"`
	LeftOut []remark `json:"left_out,omitempty"`
	Doubts  []remark `json:"doubts,omitempty"`
	More    int      `json:"more_left_out,omitempty"` // remarks beyond addrlist.MaxNotes
}

// readList returns the entries in a text for the list of that kind, and adds them and the remarks to r.
func (r *intake) readList(kind, text string) ([]string, error) {
	found, _, err := admitText(text, addrlist.Options{For: addrlist.Senders, List: kind})
	if err != nil {
		return nil, err
	}
	entries := found.Texts()
	r.Taken, r.More = append(r.Taken, entries...), r.More+found.More
	for _, n := range found.LeftOut {
		r.LeftOut = append(r.LeftOut, newRemark(n))
	}
	for _, n := range found.Doubts {
		r.Doubts = append(r.Doubts, newRemark(n))
	}
	return entries, nil
}

// readItems is readList for a JSON array. A program gets all of its items or an error.
func (r *intake) readItems(kind string, items []string) ([]string, error) {
	before := len(r.LeftOut)
	entries, err := r.readList(kind, strings.Join(items, "\n"))
	if err != nil {
		return nil, err
	}
	for _, left := range r.LeftOut[before:] {
		if left.Cause == addrlist.Title {
			left.Reason = reasons[addrlist.Word]
		} else if !left.Cause.IsFault() {
			continue
		}
		return nil, badInput(left.Text, left.Reason)
	}
	return entries, nil
}

// Fault returns the first piece that has to be corrected, or nil.
func (r intake) Fault() *remark {
	if i := slices.IndexFunc(r.LeftOut, func(left remark) bool { return left.Cause.IsFault() }); i >= 0 {
		return &r.LeftOut[i]
	}
	return nil
}

// faultyText returns the pieces that have to be corrected, one on each line.
func (r *intake) faultyText() string {
	var lines []string
	for _, left := range r.LeftOut {
		if left.Cause.IsFault() {
			lines = append(lines, left.Text)
		}
	}
	return strings.Join(lines, "\n")
}

// maxTakenShown is how many of the entries that were taken a page repeats above the lists: 20.
const maxTakenShown = 20

// FirstTaken returns the entries that the page repeats.
func (r intake) FirstTaken() string {
	if len(r.Taken) > maxTakenShown {
		return strings.Join(r.Taken[:maxTakenShown], ", ") + ", …"
	}
	return strings.Join(r.Taken, ", ")
}

// spellOut returns entries to remove, with those that are not exact as adding them would have read them. It
// ends with the first that is wrong, which saving refuses.
func spellOut(items []string) (entries []string) {
	for _, item := range items {
		if _, err := policy.NormalEntry(item); err != nil {
			if found, _, err := admitText(item, addrlist.Options{}); err == nil && found.Err() == nil && len(found.Taken) > 0 {
				entries = append(entries, found.Texts()...)
				continue
			}
			return append(entries, item)
		}
		entries = append(entries, item)
	}
	return entries
}

// readField returns the addresses in the text of a setting's field. These get rights or mail, so whatever is
// left out or doubtful is an error.
func readField(field, text string) ([]string, error) {
	found, _, err := admitText(text, addrlist.Options{Want: addrlist.Address})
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
			return nil, badInput(field, strconv.Quote(n.Text)+": These addresses may be two columns. Write one on each line.")
		case addrlist.NoDot, addrlist.Prefix:
			if _, err := mailaddr.Normal(text); err == nil && !strings.Contains(text, "\n") {
				continue // as an item of JSON, or alone, it is meant so
			}
		}
		return nil, badInput(field, strconv.Quote(n.Text)+": "+newRemark(n).Reason)
	}
	return found.Texts(), nil
}

// readOneAddress is readField for a field with one address, or none.
func readOneAddress(field, text, tooMany string) (string, error) {
	all, err := readField(field, text)
	switch {
	case err != nil:
		return "", err
	case len(all) > 1:
		return "", badInput(field, tooMany)
	case len(all) == 0 && textfile.Trim(text) != "":
		return "", badInput(field, reasons[addrlist.NotAddress])
	}
	return strings.Join(all, ""), nil
}

// readStaff returns the addresses of admins or of the helpdesk, of which one item may have several.
func readStaff(kind string, items []string) (people []string, err error) {
	for _, item := range items {
		some, err := readField(kind, item)
		if err != nil {
			return nil, err
		}
		people = append(people, some...)
	}
	return people, nil
}

const oneMailbox = "An alias has one mailbox. For several, let your mail server have a list."

// addAlias adds an alias and its mailbox, both as they were typed, to all.
func addAlias(all map[string]string, typed, to string) error {
	field := "aliases." + typed
	alias, err := readOneAddress(field, typed, "Write one alias at a time.")
	if err != nil || alias == "" {
		return cmp.Or(err, badInput(field, reasons[addrlist.NotAddress]))
	}
	mailbox, err := readOneAddress(field, to, alias+": "+oneMailbox)
	if err != nil {
		return err
	}
	if before, twice := all[alias]; twice && before != mailbox {
		return badInput(field, fmt.Sprintf("The alias %s stands here twice, for %s and for %s. An alias has one mailbox.", alias, before, mailbox))
	}
	all[alias] = mailbox
	return nil
}

// readAliases reads the field of aliases for a form that saves at once, so whatever is doubtful is an error.
func (c *Console) readAliases(text string) (map[string]string, error) {
	found, _, err := admitText(text, addrlist.Options{For: addrlist.Aliases})
	if err != nil {
		return nil, err
	}
	routed := c.routed()
	if found.Unsure {
		return nil, badInput("aliases", unclearColumns)
	}
	found.Sift(func(e addrlist.Entry) (string, addrlist.Cause) {
		if !routed(e.Of) {
			return e.Of, addrlist.Unrouted
		}
		return "", ""
	})
	for _, n := range slices.Concat(found.LeftOut, found.Doubts) {
		if n.Cause.IsFault() || n.Cause == addrlist.Beside && found.ColumnsAt == 0 || slices.Contains([]addrlist.Cause{addrlist.NoDot, addrlist.Prefix, addrlist.CutOff}, n.Cause) {
			place, reason := describeLine(n)
			return nil, badInput("aliases", place+": "+reason)
		}
	}
	all := map[string]string{}
	for _, e := range found.Taken {
		if err := addAlias(all, e.Text, e.Of); err != nil {
			return nil, err
		}
	}
	return all, nil
}

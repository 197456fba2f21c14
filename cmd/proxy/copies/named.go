package copies

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// ParseMessageIDs is ParseID for Search.Only. A report's id is an error.
func ParseMessageIDs(texts []string) (ids []string, _ error) {
	for _, text := range texts {
		id, _ := ParseID(text)
		if !wholeID.MatchString(id) {
			return nil, fmt.Errorf("%q is not the id of a message, such as 4F4HGT0NQ0Y68.1", text)
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// idsAtOnce is how many ids the API takes from the text of one search: 20.
const idsAtOnce = 20

// findNamed returns the messages of Only, all ticked. It asks the history, so it needs no sketches.
func (s Search) findNamed() (*List, error) {
	l := &List{IsNamed: true}
	for ids := range slices.Chunk(s.Only, idsAtOnce) {
		p, mail, err := s.fetchPage(url.Values{"q": {strings.Join(ids, " ")}, "limit": {pageRows}})
		if err != nil {
			return nil, err
		}
		l.Silent = p.addSilent(l.Silent)
		for _, id := range ids { // the answer also has mail with that text as its subject
			if i := slices.IndexFunc(mail, func(m Message) bool { return m.ID == id }); i >= 0 {
				mail[i].Copy.Ticked = true
				l.Mail = append(l.Mail, mail[i])
			} else {
				l.Unknown = append(l.Unknown, id)
			}
		}
	}
	return l, nil
}

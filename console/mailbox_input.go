package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/parse/addrlist"
	"sluice/internal/tenant/mailboxes"
)

// A request for a list of mailboxes may have 16 MiB, which are millions of short entries. So it is read entry by
// entry, and refused at the first that is wrong or too many.

const (
	// maxGivenMailbox is the longest entry: 512 KiB, more than the most addresses and members take.
	maxGivenMailbox = 512 << 10
	// maxGivenRoles is the number of mailboxes with a role in one request: 10,000. Each gets a record of its own.
	maxGivenRoles = 10_000
)

// A givenMailbox is a mailbox in a request. An address alone stands for a mailbox without more.
type givenMailbox mailboxes.Mailbox

func (m *givenMailbox) UnmarshalJSON(text []byte) error {
	if len(text) > maxGivenMailbox {
		return web.BadInput("", fmt.Sprintf("An entry is too large. A mailbox can have %d additional addresses and %d members.", mailboxes.MaxFurther, mailboxes.MaxMembers))
	}
	if text[0] == '"' {
		return json.Unmarshal(text, &m.Address)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	return d.Decode((*mailboxes.Mailbox)(m))
}

// givenMailboxes are an array of a request.
type givenMailboxes struct {
	check func(mailboxes.Mailbox) error
	all   []mailboxes.Mailbox // nil: it is missing, or null
}

func (g *givenMailboxes) read(d *json.Decoder) error {
	if begin, err := d.Token(); err != nil || begin == nil {
		return err
	} else if begin != json.Delim('[') {
		return &json.UnmarshalTypeError{}
	}
	g.all = []mailboxes.Mailbox{}
	for addresses, roles := 0, 0; d.More(); {
		var m mailboxes.Mailbox
		if err := d.Decode((*givenMailbox)(&m)); err != nil {
			return err
		}
		if err := g.check(m); err != nil {
			return failureOfPlan(err)
		}
		addresses += 1 + len(m.Addresses)
		if err := imports.AdmitCount(addresses, addrlist.Mailboxes); err != nil {
			return err
		}
		if roles += min(1, len(m.Role)); roles > maxGivenRoles {
			return web.BadInput("role", fmt.Sprintf("One request can have %d mailboxes with a role.", maxGivenRoles))
		}
		if len(g.all) == cap(g.all) { // append adds only a quarter, and would copy a long list five times
			g.all = slices.Grow(g.all, len(g.all))
		}
		g.all = append(g.all, m)
	}
	_, err := d.Token()
	return err
}

// inputMailboxes is input for an object with these keys. The values are *givenMailboxes, or as for json.Unmarshal.
func inputMailboxes(q *web.Call, fields map[string]any) error {
	d := web.NewDecoder(q.Body)
	begin, err := d.Token()
	switch {
	case err == io.EOF, err == nil && begin == nil: // an empty body means {}
		return web.CheckEnd(d)
	case err == nil && begin != json.Delim('{'):
		return web.BadInput("", web.WrongType)
	}
	var name string
	for err == nil {
		var key json.Token
		if key, err = d.Token(); key == json.Delim('}') {
			return web.CheckEnd(d)
		}
		name, _ = key.(string)
		name = strings.ToLower(name) // as package json has it
		value, known := fields[name]
		delete(fields, name)
		if list, is := value.(*givenMailboxes); is {
			err = list.read(d)
		} else if known {
			err = d.Decode(value)
		} else if err == nil {
			return web.UnknownField(name)
		}
	}
	if _, worded := errors.AsType[*web.Failure](err); worded {
		return err
	}
	return web.JsonError(err, name)
}

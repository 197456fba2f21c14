package mail

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/internal/heldmail"
	"sluice/console/internal/web"
	"sluice/policy/mailaddr"
	"sluice/quarantine"
	"sluice/quarantine/outline"
	"sluice/tracking/mailquery"
)

// A HeldPage is a list of held mail, copies or waiting mail, the newest first.
type HeldPage struct {
	// JSON has the rows in one of these three. For the template they are always in Held.
	Held    []quarantine.Held `json:"held,omitzero"`
	Copies  []quarantine.Held `json:"copies,omitzero"`
	Waiting []quarantine.Held `json:"waiting,omitzero"`
	Next    string            `json:"next"`
	// Incomplete means that messages may be missing. Silent has the pods and stores that did not answer.
	Incomplete bool     `json:"incomplete"`
	Silent     []string `json:"silent,omitempty"`
	Sealed     int      `json:"sealed,omitempty"`     // copies that only their owner's key opens
	Unreadable int      `json:"unreadable,omitempty"` // entries that are damaged, or whose key is missing

	Shelf   *heldmail.Shelf `json:"-"`
	Mailbox string          `json:"-"` // the only one that the list is about; "": there may be several
	Saved   *web.Note       `json:"-"`
}

// HasPhishing reports whether any of the messages is suspected phishing.
func (p *HeldPage) HasPhishing() bool {
	return slices.ContainsFunc(p.Held, func(h quarantine.Held) bool { return h.Phishing })
}

// queryOf returns the query of a request for a list, and the only mailbox that it is about, if any.
func (c *Pages) queryOf(q *web.Call, s *heldmail.Shelf) (query quarantine.Query, mailbox string, err error) {
	fields := q.URL.Query()
	query = quarantine.Query{
		Text: mailquery.TrimQuestion(fields.Get("q")), Rcpt: strings.TrimSpace(fields.Get("rcpt")), From: fields.Get("from"),
		Asked: fields.Get("asked") != "", After: fields.Get("next"), Shelf: string(s.Kind), Mail: fields.Get("mail"),
	}
	if s == heldmail.HeldShelf {
		query.ID = strings.TrimSpace(fields.Get("id"))
	}
	if query.Rcpt == "" && web.IsMailbox(q.Scope) {
		query.Rcpt = q.Scope
	}
	if len(query.Text)+len(query.From)+len(query.Rcpt)+len(query.Mail)+len(query.ID) > maxSearch {
		return query, "", errLongSearch
	}
	scores, text, err := readSearch(url.Values{"q": {query.Text}, "min_score": fields["min_score"], "max_score": fields["max_score"]}, c.setup.Now())
	if err != nil {
		return query, "", err
	}
	words := strings.Fields(mailquery.Words(text))
	query.Text, query.Subject = strings.Join(words[:min(len(words), maxWords)], " "), fields.Get("q")
	query.MinScore, query.MaxScore = scores.MinScore, scores.MaxScore
	if query.Limit, err = web.LimitOf(fields); err != nil {
		return query, "", err
	}
	if query.Since, query.Until, err = c.held.PeriodOf(q.Who, fields.Get("since"), fields.Get("until")); err != nil {
		return query, "", err
	}
	holder := strings.ToLower(fields.Get("holder"))
	if holder == heldmail.FormerHolder {
		query.Strays, query.NoOthers = true, true
		if query.Rcpt, err = mailaddr.Normal(query.Rcpt); err != nil {
			return query, "", web.BadInput("rcpt", "Name one mailbox.")
		}
		if !c.held.MailFor(q.Who).Administers(query.Rcpt) {
			return query, "", web.ErrNotFound
		}
		return query, query.Rcpt, nil
	}
	switch owner, unseen := c.rights.Owner(q.Who, query.Rcpt); {
	case query.Rcpt == "" && q.Scope == "" && (s == heldmail.CopyShelf || q.Who.Highest() == web.User):
		mailbox = q.Who.Mailbox
	case query.Rcpt == "":
	case unseen == nil && web.IsMailbox(owner):
		mailbox = owner
	case unseen != nil && s != heldmail.HeldShelf:
		return query, "", unseen
	}
	if s == heldmail.CopyShelf && mailbox == "" && (q.JSON || query.Rcpt != "") {
		return query, "", web.BadInput("rcpt", "Name one mailbox.")
	}
	if mailbox != "" && (s == heldmail.CopyShelf || query.Rcpt != "") {
		query.Rcpt = mailbox
	}
	// A list by address is the present person's, as a tenant's portal may show it to her. Operators search all that is stored.
	query.Strays = holder != heldmail.PresentHolder && (q.Who.All || !strings.Contains(query.Rcpt, "@"))
	return query, mailbox, nil
}

// listHeld lists held mail, copies or waiting mail.
func (c *Pages) listHeld(q *web.Call) (any, error) {
	s, err := c.held.ShelfOf(q)
	if err != nil {
		return nil, err
	}
	if s == heldmail.HeldShelf && wantsTable(q) {
		return c.showTable(q, q.URL.Query())
	}
	query, mailbox, err := c.queryOf(q, s)
	if err != nil {
		return nil, err
	}
	page, err := c.findHeld(q, s, mailbox, query)
	switch {
	case err != nil:
		return nil, err
	case q.JSON && s == heldmail.CopyShelf:
		page.Held, page.Copies = nil, page.Held
	case q.JSON && s == heldmail.WaitingShelf:
		page.Held, page.Waiting = nil, page.Held
	case page.findOnly(q) != "":
		return web.Redirect(page.findOnly(q)), nil
	}
	return page, nil
}

func (c *Pages) findHeld(q *web.Call, s *heldmail.Shelf, mailbox string, query quarantine.Query) (*HeldPage, error) {
	page := &HeldPage{Held: []quarantine.Held{}, Shelf: s, Mailbox: mailbox}
	if s == heldmail.CopyShelf && mailbox == "" {
		return page, nil // it asks for one
	}
	found, err := c.held.MailInScope(q).Search(q, mailbox, query)
	if errors.Is(err, quarantine.ErrAfter) {
		return nil, web.ErrNext
	}
	if err != nil {
		return nil, err
	}
	page.Held, page.Next, page.Incomplete, page.Silent = append(page.Held, found.Held...), found.Next, found.Incomplete, found.Silent
	page.Sealed, page.Unreadable = found.Sealed, found.Unreadable
	return page, nil
}

// findOnly returns the path of the one entry that a link from a story has found, or "". p may be nil.
func (p *HeldPage) findOnly(q *web.Call) string {
	if p == nil || q.JSON || q.Method != http.MethodGet || q.URL.Query().Get("mail") == "" || q.URL.Query().Has("open") || len(p.Held) != 1 || p.Next != "" {
		return ""
	}
	return p.Shelf.Link(p.Held[0])
}

// A HeldMessage is one held message, copy or waiting message.
type HeldMessage struct {
	quarantine.Held
	// These are there for those who may read a stored message. Unsorted means that it cannot be opened now, so that Text
	// is the one for the search, with hidden text in it.
	Text        string          `json:"text,omitempty"`
	HiddenText  string          `json:"hidden_text,omitempty"`
	Unsorted    bool            `json:"text_unsorted,omitempty"`
	Attachments []string        `json:"attachments,omitempty"`
	Shelf       *heldmail.Shelf `json:"-"`
	// Outline is on the page of staff. Unopened says why a message that they may read has no Outline.
	Outline  *outline.Outline `json:"-"`
	Unopened *web.Failure     `json:"-"`
	heldmail.Decided
}

func (c *Pages) showHeld(q *web.Call) (any, error) {
	s, held, err := c.held.NamedMessage(q, settings.Read)
	if err != nil {
		return nil, err
	}
	m := &HeldMessage{Held: held, Shelf: s}
	if m.Text, m.Attachments, err = c.held.MailFor(q.Who).Read(q, held); err != nil {
		return nil, err
	}
	read, err := c.held.MailFor(q.Who).ReadOutline(q, held)
	m.Unsorted = err != nil
	if read != nil {
		m.Text, m.HiddenText = read.Text, read.Hidden
	}
	if !wantsTable(q) {
		return m, nil
	}
	m.Outline = read
	if err != nil {
		m.Unopened = c.log.FailureOf(err)
	}
	return m, nil
}

// isDelivered reports whether the message has been delivered from the vault's held mail.
func (m *HeldMessage) isDelivered() bool { return m.IsStored() && m.State == quarantine.Released }

// isDone reports whether the page tells of a decision that has worked, after which Held is out of date.
func (m *HeldMessage) isDone() bool { return m.Answer != nil && !m.IsRefused() }

// A treatment is a decision about a held message.
type treatment struct {
	Rcpt  string `json:"rcpt"`
	Allow bool   `json:"allow"` // and allow its sender from now on
	Block bool   `json:"block"` // and block its sender from now on

	DespiteVirus bool `json:"despite_virus"`
}

// treatHeld releases a held message, asks staff to release it, or deletes it.
func (c *Pages) treatHeld(q *web.Call) (any, error) {
	in := treatment{Rcpt: q.Form("rcpt"), Allow: q.Form("allow") != "", Block: q.Form("block") != ""}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	rcpt, err := c.held.ForWhom(q, in.Rcpt)
	if err != nil {
		return nil, err
	}
	act := q.PathValue("act")
	held, answer, err := c.held.Treat(q, rcpt, q.PathValue("id"), act, quarantine.Options{Allow: in.Allow, Block: in.Block, DespiteVirus: in.DespiteVirus})
	if errors.Is(err, heldmail.ErrUnwarned) {
		return web.Redirect(heldmail.HeldShelf.Link(held)), nil
	}
	if err != nil {
		return nil, err
	}
	if q.JSON {
		return struct {
			quarantine.Answer
			AfterBlock *web.AfterBlock `json:"after_block,omitempty"`
		}{answer, c.checkTreated(q, in.Block, treated{Answer: &answer, held: held})}, nil
	}
	return &HeldMessage{Held: held, Shelf: heldmail.HeldShelf, Decided: heldmail.Decided{Answer: &answer, Act: act, WasStored: held.IsStored(), HasStopped: held.Stopped}}, nil
}

func (c *Pages) deleteCopy(q *web.Call) (any, error) {
	in := struct {
		Rcpt string `json:"rcpt"`
	}{q.Form("rcpt")}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	rcpt, err := c.held.ForWhom(q, in.Rcpt)
	if err != nil {
		return nil, err
	}
	held, answer, err := c.held.DeleteCopy(q, rcpt, q.PathValue("id"))
	switch {
	case err != nil:
		return nil, err
	case q.JSON:
		return answer, nil
	}
	return &HeldMessage{Held: held, Shelf: heldmail.CopyShelf, Decided: heldmail.Decided{Answer: &answer, Act: settings.Delete}}, nil
}

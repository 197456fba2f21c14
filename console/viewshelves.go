package console

import (
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"sluice/internal/vault"
	"sluice/quarantine"
	"sluice/tracking"
)

// HasVault reports whether messages are stored here.
func (v *view) HasVault() bool { return v.console.needVault() == nil }

// uses reports whether the navigation has a shelf.
func (v *view) uses(s *shelf) bool {
	return v.call.who != nil && v.HasVault() && v.console.isOnFor(s, v.call.who)
}

// Asked returns a parameter of the request.
func (v *view) Asked(name string) string { return plain(v.call.URL.Query().Get(name)) }

// Narrowed reports whether the list is the result of a search.
func (v *view) Narrowed() bool {
	return v.Asked("q")+v.Asked("from")+v.Asked("mail")+v.Asked("since")+v.Asked("until")+v.Asked("next")+v.Asked("min_score")+v.Asked("max_score") != ""
}

// Reads reports whether the reader gets the text of a mailbox's messages.
func (v *view) Reads(mailbox string) bool { return v.console.heldFor(v.call.who).reads(mailbox) }

// Owns reports whether a mailbox is the reader's.
func (v *view) Owns(mailbox string) bool { return v.console.owns(v.call.who, mailbox) }

// Administers reports whether the reader is an admin of a mailbox, or an operator.
func (v *view) Administers(mailbox string) bool { return v.console.over(v.call.who, mailbox) >= admin }

// MayDownload reports whether the reader may download a message.
func (v *view) MayDownload(h quarantine.Held) bool {
	return v.console.heldFor(v.call.who).mayDownload(h)
}

// KeepsCopies reports whether a mailbox's mail gets copies.
func (v *view) KeepsCopies(mailbox string) bool { return v.console.isOn(copyShelf, mailbox) }

// Zone returns the name of the time zone in which the reader's times are read.
func (v *view) Zone() string { return v.now.Location().String() }

// ErasePath returns the path of the page that erases a mailbox's stored mail.
func (v *view) ErasePath(mailbox string) string { return ownerPath("/vault", mailbox) }

// Link returns the path of a message's page.
func (s *shelf) Link(h quarantine.Held) string { return s.messagePath(h, "") }

// File returns the path of the message as a file.
func (m *heldMessage) File() string { return m.Shelf.messagePath(m.Held, "/message") }

// IsCut reports whether the message may have more text than the vault has of it.
func (m *heldMessage) IsCut() bool { return len(m.Text) > vault.MaxText-4 } // it ends with a whole character

// Lines returns the text without the characters that could reorder or hide a part of it, and with at most one
// empty line in a row.
func (m *heldMessage) Lines() string {
	var lines []string
	for line := range strings.Lines(strings.ToValidUTF8(m.Text, "\uFFFD")) {
		line = strings.TrimRightFunc(strings.Map(func(r rune) rune {
			if unicode.IsControl(r) && r != '\t' || unicode.Is(unicode.Bidi_Control, r) {
				return -1
			}
			return r
		}, line), unicode.IsSpace)
		if line != "" || len(lines) > 0 && lines[len(lines)-1] != "" {
			lines = append(lines, line)
		}
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

// A storedLink leads from a message's story to its entry in the vault.
type storedLink struct{ Path, Text string }

// storyReach is how far the time of an entry can be from that of its transaction: 2 hours.
const storyReach = 2 * time.Hour

// storedPath returns the path of a list with only the entries of a story's message. If there is one, the list
// leads to it.
func storedPath(on *shelf, s *story, rcpt string) string {
	fields := url.Values{"mail": {s.ID}, "since": {s.Time.Add(-storyReach).UTC().Format(time.RFC3339)}, "until": {s.Time.Add(storyReach).UTC().Format(time.RFC3339)}}
	if rcpt != "" {
		fields.Set("rcpt", rcpt)
	}
	return on.Path + "?" + fields.Encode()
}

// StoredOf returns the links to a story's waiting message, or to its copies.
func (v *view) StoredOf(s *story) (links []storedLink) {
	if s.Outgoing != nil {
		return v.sentCopyOf(s)
	}
	if links = s.linkAttempts(); s.Verdict == spooled && v.HasVault() && !s.isDrained() {
		return append(links, storedLink{storedPath(waitingShelf, s, ""), "Show the waiting message"})
	} else if links != nil {
		return links
	}
	for _, to := range s.To {
		delivered := s.Ending == tracking.Delivered || s.Ending == tracking.Marked
		if len(links) < maxChoices && delivered && to.Code/100 == 2 && to.Verdict == "" && v.IsAddress(to.Address) && v.KeepsCopies(to.Address) {
			links = append(links, storedLink{storedPath(copyShelf, s, to.Address), "Show the copy for " + to.Address})
		}
	}
	if len(links) == 1 {
		links[0].Text = "Show the copy"
	}
	return links
}

// spooled is the verdict of a message that the vault has taken for a server that is down.
const spooled = "spooled"

// countMessages returns "1 message" or "2 messages".
func countMessages(n int) string {
	if n == 1 {
		return "1 message"
	}
	return strconv.Itoa(n) + " messages"
}

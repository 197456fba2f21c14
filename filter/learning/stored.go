package learning

import (
	"bytes"
	stdmime "mime"
	stdmail "net/mail"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/stream/mime"
)

// mostHeader is how much of a stored message is searched for header fields: 256 KiB, as much as a window.
const mostHeader = 256 << 10

// A storedMail is a message from a folder. Whatever its receiver has added would give its folder away, and is missing
// from mail that arrives: a model that learned it would pass its own test and then fail.
type storedMail struct {
	header  []mime.Field // values are as written, with their line ends
	rest    []byte       // from the empty line on
	arrival sender.Arrival
}

// readStored takes a stored message apart. hostname is this installation's.
func readStored(message []byte, hostname string) *storedMail {
	m := splitStored(message, hostname)
	original := m.unwrap()
	if original == nil {
		return m
	}
	inner := splitStored(original, hostname)
	if m.arrival.Outside { // the wrapping came by mail, so anybody may have written what is inside
		inner.arrival = m.arrival
		inner.arrival.Entry = -1
	}
	return inner
}

func splitStored(message []byte, hostname string) *storedMail {
	m, at := new(storedMail), 0
	for line := range bytes.Lines(message) {
		if len(bytes.TrimLeft(line, "\r\n")) == 0 || at > mostHeader {
			break
		}
		name, value, named := bytes.Cut(line, []byte(":"))
		if last := len(m.header) - 1; last >= 0 && (!named || line[0] == ' ' || line[0] == '\t') {
			m.header[last].Value = message[at-len(m.header[last].Value) : at+len(line)]
		} else if named {
			m.header = append(m.header, mime.Field{Name: name, Value: value})
		}
		at += len(line)
	}
	m.rest, m.arrival = message[at:], sender.ReadArrival(m.header, hostname)
	return m
}

func (m *storedMail) index(name string) int {
	return slices.IndexFunc(m.header, func(f mime.Field) bool { return bytes.EqualFold(f.Name, []byte(name)) })
}

// first returns the unfolded value of the first field with a name, or "".
func (m *storedMail) first(name string) string {
	if i := m.index(name); i >= 0 {
		return strings.Join(strings.Fields(string(m.header[i].Value)), " ")
	}
	return ""
}

// values returns the values of all fields with a name.
func (m *storedMail) values(name string) (all [][]byte) {
	for _, f := range m.header {
		if bytes.EqualFold(f.Name, []byte(name)) {
			all = append(all, bytes.TrimSpace(bytes.ReplaceAll(bytes.ReplaceAll(f.Value, []byte("\r"), nil), []byte("\n"), nil)))
		}
	}
	return all
}

// unwrap returns the original message if this one is SpamAssassin's report around it (report_safe), or else nil.
func (m *storedMail) unwrap() []byte {
	kind, parameters, _ := stdmime.ParseMediaType(m.first("Content-Type"))
	if kind != "multipart/mixed" || parameters["boundary"] == "" {
		return nil
	}
	for part := range bytes.SplitSeq(m.rest, []byte("\n--"+parameters["boundary"])) {
		_, part, _ = bytes.Cut(part, []byte("\n"))
		p := splitStored(part, "")
		if strings.Contains(p.first("Content-Type"), "x-spam-type=original") || p.first("Content-Description") == "original message before SpamAssassin" {
			return bytes.TrimSuffix(bytes.TrimLeft(p.rest, "\r\n"), []byte("\r"))
		}
	}
	return nil
}

// findTime returns when the message arrived, or else when it was written. It is zero if neither is known.
func (m *storedMail) findTime(now time.Time) time.Time {
	at := m.arrival.Time
	if at.IsZero() {
		at, _ = stdmail.ParseDate(m.first("Date"))
	}
	if at.Unix() <= 0 || at.After(now.Add(24*time.Hour)) { // it would be the newest for ever
		return time.Time{}
	}
	return at
}

// identify returns who sent the message, by what the site's own server has noted.
func (m *storedMail) identify(shared *sites.List) sender.Sender {
	return sender.Identify(sender.Facts{From: m.values("From"), Envelope: &m.arrival.Envelope, Identities: m.arrival.Identities, Sites: shared})
}

// mostPersonal is the number of recipients above which a sent message is a circular, and makes nobody known: 20.
const mostPersonal = 20

// listCorrespondents returns the names of those whom a person has written this message to.
func (m *storedMail) listCorrespondents(shared *sites.List) (names []string) {
	if automatic := m.first("Auto-Submitted"); automatic != "" && !strings.EqualFold(automatic, "no") ||
		strings.HasPrefix(strings.ToLower(m.first("Content-Type")), "multipart/report") {
		return nil
	}
	for _, list := range slices.Concat(m.values("To"), m.values("Cc"), m.values("Bcc")) {
		for len(list) > 0 && len(names) <= mostPersonal {
			var box mime.Mailbox
			box, list = mime.NextMailbox(list)
			if len(box.Domain) > 0 {
				names = append(names, sender.NameOf(string(box.Local)+"@"+string(box.Domain), shared))
			}
		}
	}
	if len(names) > mostPersonal {
		return nil
	}
	return names
}

// appendUnmarked appends the message as it came in. mark is what this site puts before the subject of tagged mail.
func (m *storedMail) appendUnmarked(b []byte, mark string) []byte {
	entry := m.arrival.Entry
	onTop := entry < m.index("From") // QUIRK: some exports sort the fields
	for i, f := range m.header {
		switch name := strings.ToLower(string(f.Name)); {
		case i <= entry && (onTop || name == "received"):
			continue
		case name == "subject":
			f.Value = unmarkSubject(f.Value, mark)
		case name == "received", name == "dkim-signature": // the sender's, which rules may read
		case isAddedOnTheWay(f.Name), slices.ContainsFunc(filterWords, func(word string) bool { return strings.Contains(name, word) }):
			continue
		}
		b = append(append(append(b, f.Name...), ':'), f.Value...)
	}
	return append(b, m.rest...)
}

// A Restored is a stored message as it came in.
type Restored struct {
	Message    []byte
	From       sender.Sender
	Recipients []string // that its header names, in lower case
	Addressed  []string // those of To and Cc
	IsNull     bool     // its reverse-path was the null one
	Internal   bool     // it has passed only the site's own servers, and none has authenticated it
}

// mostRestored is the number of recipients that a Restored has at most: 1,000.
const mostRestored = 1000

// Restore returns a stored message without what its receiver has added. hostname and mark are this installation's.
func Restore(message []byte, hostname, mark string, shared *sites.List) Restored {
	m := readStored(message, hostname)
	return Restored{
		Message: m.appendUnmarked(nil, mark), From: m.identify(shared), IsNull: m.first("Return-Path") == "<>",
		Recipients: m.listAddresses("Delivered-To", "X-Original-To", "Envelope-To", "To", "Cc"), Addressed: m.listAddresses("To", "Cc"),
		Internal: m.arrival.Entry >= 0 && !m.arrival.Outside && len(m.arrival.Identities) == 0,
	}
}

func (m *storedMail) listAddresses(fields ...string) (all []string) {
	for _, name := range fields {
		for _, list := range m.values(name) {
			for len(list) > 0 && len(all) < mostRestored {
				var box mime.Mailbox
				box, list = mime.NextMailbox(list)
				if len(box.Local) > 0 && len(box.Domain) > 0 {
					all = append(all, strings.ToLower(string(box.Local)+"@"+string(box.Domain)))
				}
			}
		}
	}
	return all
}

// filterWords are in the names of fields that filters write.
var filterWords = strings.Fields("spam junk phish virus scan filter quarantine greylist bayes x-ham- x-klms x-kse x-tm-as x-cmae x-crm114")

// verdictWords are in what filters put before or after a subject.
const verdictWords = `(?:spam|junk|phish|suspect|suspicious|bulk|virus|extern|unchecked|marketing)`

// subjectMark matches "[SPAM]", "{Spam?}", "*** SPAM 7.1 ***", "(suspected spam)" and "SPAM:".
const subjectMark = `(?:[\[{(<][^\]})>]{0,20}` + verdictWords + `[^\]})>]{0,20}[\]})>]+|[*+#!]+[^*+#!]{0,20}` + verdictWords + `[^*+#!]{0,20}[*+#!]+|spam ?[:-])`

var subjectMarks = regexp.MustCompile(`(?i)^(?:\s*` + subjectMark + `:?)+\s*|(?:\s*` + subjectMark + `)+$`)

// unmarkSubject returns the value of a Subject field without the marks of filters.
func unmarkSubject(value []byte, own string) []byte {
	unmark := func(s string) string {
		return subjectMarks.ReplaceAllString(strings.TrimSpace(strings.TrimPrefix(s, strings.TrimSpace(own))), "")
	}
	written := strings.TrimSpace(string(value))
	bare := unmark(written) // most filters leave the rest as it was encoded
	if strings.Contains(bare, "=?") {
		if text := strings.TrimSpace(string(mime.AppendWords(nil, []byte(bare)))); unmark(text) != text {
			bare = stdmime.QEncoding.Encode("utf-8", unmark(text))
		}
	}
	if bare == written {
		return value
	}
	return []byte(" " + bare + "\r\n")
}

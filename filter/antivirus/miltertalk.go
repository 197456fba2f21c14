package antivirus

import (
	"io"
	"net/netip"
	"strconv"
	"strings"

	protocol "github.com/d--j/go-milter"

	"sluice/filter"
)

// A milterTalk is the conversation with a milter about one message.
type milterTalk struct {
	Mail
	conn     *milterConn
	session  *protocol.ClientSession
	macros   milterMacroValues
	hostname string
	above    []headerField // fields added by the milters before this one
	advice   *advice
}

// run sends everything in order, until the milter has given its answer for the message. An error is
// the milter's fault, unless the content broke off.
func (t *milterTalk) run(in io.Reader) error {
	message := newMilterMessage(in)
	for _, step := range []struct {
		name string
		say  func() (*protocol.Action, error)
	}{
		{"connect", t.connect},
		{"HELO", t.helo},
		{"MAIL", t.mail},
		{"RCPT", t.recipients},
		{"DATA", t.session.DataStart},
		{"the header", func() (*protocol.Action, error) { return t.header(message) }},
		{"the end of the header", t.session.HeaderEnd},
		{"the body", func() (*protocol.Action, error) { return t.body(message) }},
	} {
		action, err := step.say()
		if err != nil {
			return err
		}
		if action != nil && action.Type != protocol.ActionContinue {
			t.judged(action, step.name)
			return nil
		}
	}
	changes, action, err := t.session.End()
	if err != nil {
		return err
	}
	t.judged(action, "the end")
	for i := range changes {
		t.change(&changes[i])
	}
	return nil
}

func (t *milterTalk) connect() (*protocol.Action, error) {
	var peer netip.AddrPort
	name := ""
	if t.Session != nil {
		peer, name = t.Session.Peer, t.Session.PTR
	}
	address := peer.Addr().Unmap().WithZone("")
	family := protocol.FamilyUnknown
	switch {
	case address.Is4():
		family = protocol.FamilyInet
	case address.Is6():
		family = protocol.FamilyInet6
	}
	if name == "" && address.IsValid() {
		name = "[" + address.String() + "]" // as Sendmail and Postfix do; only macros say "unknown"
	}
	return t.session.Conn(clientName(name), family, peer.Port(), address.String())
}

func (t *milterTalk) helo() (*protocol.Action, error) {
	name := ""
	if t.Session != nil {
		name = t.Session.Helo
	}
	return t.session.Helo(withoutNUL(clientName(name)))
}

func (t *milterTalk) mail() (*protocol.Action, error) {
	from, parameters := "", ""
	if e := t.Envelope; e != nil {
		from = string(e.From.Bytes())
		if e.Size >= 0 {
			parameters = "SIZE=" + strconv.FormatInt(e.Size, 10)
		}
	}
	return t.session.Mail(from, parameters)
}

// recipients sends the recipients one by one. A refusal applies to one recipient. If all are
// refused, the conversation ends.
func (t *milterTalk) recipients() (*protocol.Action, error) {
	var to []filter.Recipient
	if t.Envelope != nil {
		to = t.Envelope.Recipients
	}
	if len(to) == 0 { // only in "sluice scan"; the protocol requires a recipient
		return t.session.Rcpt("postmaster@"+t.hostname, "")
	}
	refused := 0
	for i, r := range to {
		address := string(r.To.Bytes())
		t.macros[protocol.MacroRcptAddr], t.macros[protocol.MacroRcptHost] = address, r.To.Domain()
		action, err := t.session.Rcpt(address, "")
		switch {
		case err != nil:
			return nil, err
		case action.StopProcessing():
			t.refused(i, action)
			refused++
		case action.Type != protocol.ActionContinue:
			return action, nil
		}
	}
	if refused == len(to) {
		return &protocol.Action{Type: protocol.ActionAccept}, nil
	}
	return nil, nil
}

// header sends the header fields, beginning with those that other milters have added.
func (t *milterTalk) header(m *milterMessage) (*protocol.Action, error) {
	for _, f := range t.above {
		if action, err := t.field(f.name, " "+strings.TrimPrefix(f.value, " ")); err != nil || action.Type != protocol.ActionContinue {
			return action, err
		}
	}
	for {
		found, err := m.next()
		if err != nil || !found {
			return nil, err
		}
		if action, err := t.field(string(m.name), string(m.text)); err != nil || action.Type != protocol.ActionContinue {
			return action, err
		}
	}
}

// field sends one header field. Like Sendmail it omits the blank after the colon, unless the milter
// wants that.
func (t *milterTalk) field(name, text string) (*protocol.Action, error) {
	if !t.session.ProtocolOption(protocol.OptHeaderLeadingSpace) {
		text = strings.TrimPrefix(text, " ")
	}
	return t.session.HeaderField(name, withoutNUL(text), nil)
}

// body sends the body, until the milter does not need any more of it.
func (t *milterTalk) body(m *milterMessage) (*protocol.Action, error) {
	chunk := newChunk(chunkSize)
	defer recycle(chunk)
	room := chunk[:protocol.DataSize64K]
	for sent := false; ; sent = true {
		n, err := io.ReadFull(m.in, room)
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return nil, err
		}
		over := err != nil
		if n == 0 && sent {
			return nil, nil
		}
		// QUIRK: the library insists on a piece of the body, and libmilter refuses an empty one.
		t.conn.aside = n == 0
		action, err := t.session.BodyChunk(room[:n])
		t.conn.aside = false
		if over || err != nil || action.Type != protocol.ActionContinue {
			return action, err
		}
	}
}

// withoutNUL replaces NULs, as a NUL ends a string in the protocol.
func withoutNUL(text string) string { return strings.ReplaceAll(text, "\x00", " ") }

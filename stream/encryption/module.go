package encryption

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp"

	"sluice/filter"
	"sluice/mail/unpack"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

const (
	ruleOpened = "decrypt.opened"
	ruleClosed = "decrypt.closed"
)

// Rules are those of Module.
var Rules = catalog.Export[filter.Rules](catalog.Decrypt)

// mostParts is the number of encrypted parts that are tried in one message: 4. Mail has one, and a few
// more if encrypted mail is forwarded.
const mostParts = 4

// A Module passes the content of incoming PGP/MIME mail to the other modules, as a file with a message.
type Module struct {
	// Limits and Memory are those of filter.Content. A part and its content may each have Limits.Held.
	Limits unpack.Limits
	Memory *unpack.Memory

	keys map[string][]openpgp.Key // by tenant
}

// Add gives keys to a tenant. It must not be called once m is in use.
func (m *Module) Add(tenant string, keys PrivateKeys) {
	if m.keys == nil {
		m.keys = map[string][]openpgp.Key{}
	}
	m.keys[tenant] = append(m.keys[tenant], listDecrypting(openpgp.EntityList(keys))...)
}

func (Module) Name() string { return "decrypt" }

// Open returns nil unless all recipients are of one tenant, and that has keys.
func (m Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	tenant := ""
	for i, to := range e.Recipients {
		name := ""
		if to.Scope != nil {
			name = to.Scope.Tenant
		}
		if i > 0 && name != tenant {
			return nil
		}
		tenant = name
	}
	if m.keys[tenant] == nil {
		return nil
	}
	return &scanner{module: m, keys: m.keys[tenant], session: s, channel: ch}
}

type scanner struct {
	module  Module
	keys    []openpgp.Key
	session *filter.Session
	channel *filter.Channel

	control *filter.Part // the last part with "Version: 1"
	parts   []*collected
	budget  *unpack.Budget // nil: there is no encrypted part
	short   bool           // memory was short
}

// A collected is an encrypted part, as far as it has come.
type collected struct {
	part   *filter.Part // nil: it has ended, or is given up
	octets pieces
	held   int64
}

var _ filter.PartScanner = (*scanner)(nil)

func (s *scanner) Write([]byte) {}

// OpenPart begins to collect a part of a multipart/encrypted. QUIRK: Exchange turns that into
// multipart/mixed, so the part after the control part counts too.
func (s *scanner) OpenPart(p *filter.Part) {
	switch {
	case p.Kind != mime.Leaf || p.MIME == nil || p.Parent == nil:
		return
	case slices.Contains(p.Declared, pgpControl) && (s.control == nil || s.control.Parent != p.Parent) && !bytes.Contains(p.Head, []byte(armourBegin)):
		s.control = p
		return
	case !slices.Contains(p.Parent.Declared, "multipart/encrypted") && (s.control == nil || s.control.Parent != p.Parent):
		return
	case len(p.Head) == 0 || p.Head[0]&0x80 == 0 && !slices.Contains(p.Declared, "application/octet-stream") && !bytes.Contains(p.Head, []byte(armourBegin)):
		return // a footer, for instance
	case len(s.parts) == mostParts:
		s.publish(ruleClosed)
		return
	}
	if s.budget == nil {
		sharer := ""
		if a := s.session.Peer.Addr(); a.IsValid() {
			sharer = filter.CustomerNet(a).String()
		}
		s.budget = unpack.NewBudget(s.module.Limits, s.module.Memory, sharer)
	}
	s.parts = append(s.parts, &collected{part: p})
}

func (s *scanner) find(p *filter.Part) *collected {
	for _, c := range s.parts {
		if c.part == p {
			return c
		}
	}
	return nil
}

// pieceSize is the unit in which a part is held: 64 KiB.
const pieceSize = 64 << 10

func (s *scanner) PartData(p *filter.Part, octets []byte) {
	c := s.find(p)
	for c != nil && len(octets) > 0 {
		if len(c.octets) == 0 || len(c.octets[len(c.octets)-1]) == pieceSize {
			if c.held >= s.budget.Limits.Held || !s.hold(pieceSize) {
				s.release(c)
				s.publish(ruleClosed)
				return
			}
			c.octets, c.held = append(c.octets, make([]byte, 0, pieceSize)), c.held+pieceSize
		}
		last := &c.octets[len(c.octets)-1]
		n := min(len(octets), pieceSize-len(*last))
		*last, octets = append(*last, octets[:n]...), octets[n:]
	}
}

// ClosePart decrypts twice. The first pass only verifies: if modules saw the content of a changed
// message, our replies would tell a forger something about the original.
func (s *scanner) ClosePart(p *filter.Part) {
	c := s.find(p)
	if c == nil {
		return
	}
	size, err := decrypt(io.Discard, c.octets, s.keys, s.budget.Limits.Held)
	if err != nil || !s.hold(size) {
		s.release(c)
		s.publish(ruleClosed)
		return
	}
	defer s.budget.Hold(-size)
	content := bytes.NewBuffer(make([]byte, 0, size))
	_, err = decrypt(struct{ io.Writer }{content}, c.octets, s.keys, s.budget.Limits.Held) // ReadFrom would grow the buffer
	s.release(c)
	if err == nil && s.channel.Submit(p, "decrypted.eml", "", content.Bytes()) {
		s.publish(ruleOpened)
	} else {
		s.publish(ruleClosed)
	}
}

// hold reserves memory, and reports whether it got it.
func (s *scanner) hold(n int64) (ok bool) {
	s.channel.Wait(func() {
		var note unpack.Note
		note, ok = s.budget.Hold(n)
		s.short = s.short || !ok && note.Rule != ""
	})
	return ok
}

func (s *scanner) release(c *collected) {
	s.budget.Hold(-c.held)
	*c = collected{}
}

func (s *scanner) publish(rule string) { s.channel.Publish(Rules.Finding(rule, "")) }

func (s *scanner) IsReady() bool { return true }

// Finish fails if other messages had the memory, so that this one comes again.
func (s *scanner) Finish(context.Context) error {
	if s.short {
		return errors.New("memory is short")
	}
	return nil
}

func (s *scanner) Close() {
	if s.budget != nil {
		s.budget.Release()
	}
}

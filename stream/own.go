package stream

import (
	"bytes"
	"context"
	"net"
	"unicode/utf8"

	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/upstream"
)

// Ask asks a server of a route whether it accepts mail for a mailbox, and returns its
// reply to RCPT. If there is none, the Reply is ours and says why. No message follows.
// series shares a transaction with other calls, and the caller closes it. It may be nil.
func (s *Server) Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox, series *Inquiry) wire.Reply {
	s.init()
	var asker *upstream.Client
	if rt.Identity == policy.IdentityProxyV1 || rt.Identity == policy.IdentityProxyV2 {
		// As for our own mail. Anybody can make us ask, by the sign-in page, and refusals would get our real address banned.
		asker = &upstream.Client{Addr: thisHost, Local: thisHost}
	}
	if series == nil {
		series = new(Inquiry)
		defer series.Close()
	}
	return series.Offer(ctx, rt, to, s.servers.Deliver(&s.Setup().Servers, rt, wire.Mail{Size: -1}, asker))
}

// Deliver delivers a message that this installation has written. Like other mail, it goes
// by the recipient's route, or else by a relay route, and has a line in the log. But no module or
// list judges it, and only Relay.Prepare adds fields. The message must have a header and CRLF line ends.
//
// from may be the null sender. The reply is that of the recipient's server, or says why there is
// none. Nothing is queued: after a 4xx the caller has to try again. If ctx ends first, the
// message may be delivered all the same. If the caller then gives exactly the same message again,
// it gets the server's reply, and the recipient gets no second copy.
func (s *Server) Deliver(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply {
	mail, err := ownPath(from)
	rcpt, rcptErr := ownPath(to)
	if err != nil || rcptErr != nil || to.IsNull() {
		return wire.ReplyArgument
	}
	m := Sending{
		Mail: wire.Mail{From: mail, Size: -1, SMTPUTF8: mail.NeedsUTF8() || rcpt.NeedsUTF8()},
		To:   []wire.Rcpt{{To: rcpt}}, Content: bytes.NewReader(message), Anywhere: true, Note: sender.OwnText(message),
	}
	if bytes.ContainsFunc(message, func(r rune) bool { return r >= utf8.RuneSelf }) {
		m.Mail.Body = wire.Body8BitMIME
	}
	replies, _ := s.Send(ctx, m) // a bytes.Reader does not fail
	return replies[0]
}

// signOwn lets Relay.Prepare sign a message that we have written for a route of incoming mail, as its server may
// forward it. It returns false if it has deferred the message.
func (tx *transaction) signOwn(header []byte) bool {
	s, prepare := tx.session, tx.setup.Relay.Prepare
	m := s.listen.sending
	if m == nil || prepare == nil {
		return true
	}
	text, written := m.Note.(sender.OwnText)
	if !written {
		return true
	}
	author, plain := readAuthor(header)
	if !plain {
		return true
	}
	ctx, cancel := context.WithTimeout(s.server.ctx, tx.setup.Timeouts.Scan)
	defer cancel()
	c := &Copy{Content: net.Buffers{text}}
	for i := range tx.to {
		c.To = append(c.To, tx.to[i].To)
	}
	err := prepare(ctx, &Departure{
		ID: tx.id, Provenance: s.info.Provenance, Scope: &policy.Scope{}, From: tx.mail.From, Author: author, Copies: []*Copy{c},
	})
	if err != nil {
		r := wire.ReplyFor(err)
		tx.refuse(r, verdictOfOurs(r), "data", "")
		return false
	}
	m.signatures = c.Fields
	return true
}

// ownPath converts a mailbox to a path. It returns an error if the path would not be valid.
func ownPath(m policy.Mailbox) (wire.Path, error) {
	if m.IsNull() {
		return wire.Path{}, nil
	}
	return wire.ParsePath(string(wire.PathOf(m.Local, m.Domain).Bytes()))
}

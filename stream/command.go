package stream

import (
	"strconv"

	"sluice/mail/wire"
	"sluice/policy"
)

// command carries out one command line.
func (s *session) command(line []byte) {
	verb, arg := wire.ParseCommand(line)
	switch verb {
	case wire.VerbRCPT:
		s.recipients(arg)
	case wire.VerbMAIL:
		s.mailFrom(arg)
	case wire.VerbDATA:
		s.data(arg)
	case wire.VerbBDAT:
		s.bdat(arg)
	case wire.VerbEHLO, wire.VerbHELO:
		s.hello(verb, arg)
	case wire.VerbRSET, wire.VerbQUIT:
		s.reset(verb, arg)
	case wire.VerbSTARTTLS:
		s.starttls(arg)
	case wire.VerbAUTH:
		s.auth(arg)
	case wire.VerbNOOP:
		s.replyIdle(wire.ReplyOK)
	case wire.VerbVRFY:
		s.replyIdle(wire.ReplyVRFY)
	case wire.VerbHELP:
		s.replyIdle(wire.ReplyHelp)
	case wire.VerbHTTP:
		// A web page can make a browser connect here. That must not be a way to send mail.
		s.hangUp(s.closeFor(cutHTTP))
	default:
		s.refuse(wire.ReplyVerb)
	}
}

// replyIdle replies to a command that does not lead to a message, such as NOOP, and counts it.
func (s *session) replyIdle(r wire.Reply) {
	s.idle++
	if s.idle > s.setup.Limits.IdleCommands {
		s.hangUp(s.closeFor(cutIdleCommands))
		return
	}
	s.reply(r)
}

// hello carries out EHLO and HELO (RFC 5321 section 4.1.1.1). Both end an open transaction.
func (s *session) hello(verb wire.Verb, arg []byte) {
	name, err := wire.ParseHelo(arg)
	if err != nil {
		s.refuse(wire.ReplyArgument)
		return
	}
	if verb == wire.VerbEHLO && s.in.Len() > 0 {
		// EHLO must be the last command of a pipelined group (RFC 2920 section 3.1), as what
		// follows depends on our reply.
		s.refusePipelined()
		return
	}
	s.tx.close()
	s.updateSetup()
	s.helo, s.esmtp = name, verb == wire.VerbEHLO
	s.info.Helo = name
	s.visit.Helo(s.server.ctx, s.info)
	if !s.esmtp {
		s.offered = 0
		s.replyIdle(wire.Reply{Code: 250, Text: s.setup.Hostname})
		return
	}
	s.replyIdle(s.capabilities())
}

// capabilities returns the EHLO reply, and notes in s.offered which extensions it offers
// (docs/reference/protocol.md#capabilities).
func (s *session) capabilities() wire.Reply {
	if s.relay != nil {
		return s.relayCapabilities()
	}
	offer := s.server.servers.Offer(&s.setup.Servers)
	ext := wire.Pipelining | wire.EnhancedStatusCodes | wire.EightBitMIME | wire.Size | wire.Limits
	ext |= offer.Ext & (wire.SMTPUTF8 | wire.Chunking | wire.DSN)
	if s.conn.TLS() != nil {
		ext |= offer.Ext & wire.RequireTLS
	}
	s.offered = ext
	if !s.isPublic() {
		s.offered |= ownExtensions
	}
	var space [256]byte
	lines := append(append(space[:0], s.setup.Hostname...), "\nPIPELINING\nSIZE "...)
	lines = strconv.AppendInt(lines, offer.Size, 10)
	lines = append(lines, "\n8BITMIME\nENHANCEDSTATUSCODES"...)
	for _, e := range []struct {
		ext  wire.Extensions
		line string
	}{
		{wire.SMTPUTF8, "\nSMTPUTF8"}, {wire.Chunking, "\nCHUNKING"},
		{wire.DSN, "\nDSN"}, {wire.RequireTLS, "\nREQUIRETLS"},
	} {
		if ext.Has(e.ext) {
			lines = append(lines, e.line...)
		}
	}
	if s.listen.TLS != nil && s.conn.TLS() == nil {
		lines = append(lines, "\nSTARTTLS"...)
	}
	lines = append(lines, "\nLIMITS RCPTMAX="...)
	lines = strconv.AppendInt(lines, int64(s.setup.Limits.Recipients), 10)
	if partsDomains(s.setup.Policy.Routes()) {
		lines = append(lines, " RCPTDOMAINMAX=1"...)
	}
	return wire.Reply{Code: 250, Text: string(lines)}
}

// partsDomains reports whether recipients of two domains may have different servers, so that
// they cannot share a transaction.
func partsDomains(routes []*policy.Route) bool {
	if len(routes) != 1 || !routes[0].MX {
		return len(routes) > 1
	}
	domains := routes[0].Domains
	return len(domains) > 1 || policy.IsPattern(domains[0])
}

// starttls carries out STARTTLS (RFC 3207). Octets that the client sent after it in clear text
// must not be taken for commands under TLS (section 4.2, CVE-2011-0411).
func (s *session) starttls(arg []byte) {
	switch {
	case s.in.Len() > 0:
		s.refusePipelined()
	case s.listen.TLS == nil:
		s.refuse(wire.ReplyVerb)
	case len(arg) > 0:
		s.refuse(wire.ReplyArgument)
	case s.conn.TLS() != nil, s.tx.open:
		s.refuse(wire.ReplySequence)
	default:
		s.reply(wire.ReplyStartTLS)
		if s.flush() == nil && s.startTLS() {
			s.helo, s.esmtp, s.offered = "", false, 0
			s.info.Helo = ""
		}
	}
}

// reset carries out RSET and QUIT.
func (s *session) reset(verb wire.Verb, arg []byte) {
	switch {
	case len(arg) > 0:
		s.refuse(wire.ReplyArgument)
	case verb == wire.VerbQUIT:
		s.tx.close()
		s.reply(wire.ReplyBye)
		s.closing = true
	default:
		s.tx.close()
		s.replyIdle(wire.ReplyOK)
	}
}

// refusePipelined ends a session whose client did not wait for our reply where it had to. What it
// has sent may be a message, and must not run as commands.
func (s *session) refusePipelined() {
	s.in.Drop()
	s.hangUp(wire.ReplyPipelined)
}

// updateSetup makes the session use the settings in force. Call it only between transactions.
func (s *session) updateSetup() {
	setup := s.server.Setup()
	if setup == s.setup {
		return
	}
	if chain := s.source.chain(setup); chain != s.source.chain(s.setup) {
		s.visit.Close()
		s.visit = chain.Visit()
		s.info.Helo = "" // new modules get the same calls as the old ones, in the same order
		s.connectModules()
		if s.helo != "" {
			s.info.Helo = s.helo
			s.visit.Helo(s.server.ctx, s.info)
		}
	}
	s.setup = setup
}

package stream

import (
	"sluice/mail/wire"
	"sluice/policy"
)

// The functions below are for "sluice scan", which judges a message without a session.

// WireRefusal returns the rule by which a session refuses a message whatever policy decides: for
// a bare CR or LF, NULs beside a lone dot, or too many hops. It returns "" if there is none.
// content is the whole message with dots unstuffed, and faults are those found while it was read.
func (s *Setup) WireRefusal(content []byte, faults wire.Fault) string {
	if faults.Bare() && s.BareNewline == RejectBareNewline {
		return "smtp.bare_newline"
	}
	if faults&wire.FaultNULDot != 0 {
		return "smtp.nul_dot"
	}
	if facts := s.headerFacts(content); facts.loops() {
		return "smtp.loop"
	}
	return ""
}

// AsDelivered returns content as modules and servers get it: with bare CR and LF
// normalised, unless such messages are refused.
func (s *Setup) AsDelivered(content []byte) []byte {
	var liner wire.Liner
	liner.Scan(content, true)
	if s.BareNewline == RejectBareNewline || !liner.Faults.Bare() {
		return content
	}
	return wire.Normalise(nil, content)
}

// HeaderFindings returns the findings in the header of a message that come from the proxy itself,
// not from a filter module.
func (s *Setup) HeaderFindings(content []byte) []policy.Finding {
	if s.AuthresForged == RejectAuthres && len(s.headerFacts(content).forgedAuthres) > 0 {
		return []policy.Finding{forgedAuthres}
	}
	return nil
}

func (s *Setup) headerFacts(content []byte) headerFacts {
	end := headerEnd{}
	end.scan(content)
	size := end.size
	if !end.found {
		size = min(size, maxHeader)
	}
	return readHeader(content[:size], s.Hostname)
}

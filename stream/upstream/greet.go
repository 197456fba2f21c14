package upstream

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// greet does everything that precedes MAIL on a new connection: PROXY, TLS, EHLO, XCLIENT and AUTH.
func (u *session) greet(ctx context.Context, settings *Settings, dane *daneRecords, offer tlsOffer) *dialError {
	if err := u.proxy(settings); err != nil {
		return dialFault(dialBanner, wire.ReplyUnreachable, err)
	}
	rt := u.pool.route
	if rt.ImplicitTLS {
		if fault := u.handshake(ctx, settings, dane, offer); fault != nil {
			return fault.at(inHandshake)
		}
	}
	if fault := u.greeting(settings); fault != nil {
		return u.orBusy(fault)
	}
	if fault := u.hello(settings, u.ehloName(settings)); fault != nil {
		return u.orBusy(fault)
	}
	if !rt.ImplicitTLS && rt.TLS != policy.TLSNone && offer != clearText {
		if fault := u.secure(ctx, settings, dane, offer); fault != nil {
			return fault
		}
	}
	return u.introduce(settings)
}

// orBusy notes that a fault at the greeting or at EHLO may mean "too many connections".
//
// QUIRK: other people's servers also say that by a 554, to EHLO, or by hanging up.
func (u *session) orBusy(fault *dialError) *dialError {
	if _, refused := errors.AsType[*refusal](fault); u.pool.host.remote && (refused || errors.Is(fault, errGone)) {
		fault.blame = blameBusy
	}
	return fault
}

// secure does everything from STARTTLS to the second EHLO.
func (u *session) secure(ctx context.Context, settings *Settings, dane *daneRecords, offer tlsOffer) *dialError {
	if agreed, fault := u.startTLS(settings); !agreed {
		return fault.at(atStartTLS)
	}
	if fault := u.handshake(ctx, settings, dane, offer); fault != nil {
		return fault.at(inHandshake)
	}
	// RFC 3207 section 4.2: the first EHLO does not count any more.
	return u.hello(settings, u.ehloName(settings)).at(inHandshake)
}

// ask sends one command of the dialogue before MAIL and reads its reply. If line is
// empty, it only reads.
func (u *session) ask(settings *Settings, line string) (wire.Reply, *dialError) {
	err := u.c.SetDeadline(time.Now().Add(max(settings.Timeouts.Greeting, u.patience)))
	if err == nil && line != "" {
		_, err = u.c.Write([]byte(line + "\r\n"))
	}
	var r wire.Reply
	if err == nil {
		r, err = u.read(0)
	}
	if err == nil && u.in.Len() > 0 {
		err = u.fault(errReplyGarbled)
	}
	// In TLS 1.3 the server judges our certificate after the handshake has ended for us.
	if about := u.aboutOurs(err, nil); about != nil {
		return r, insecure(fmt.Errorf("%w: %w", about, err))
	}
	if err != nil {
		result := dialBanner
		if errors.Is(err, errLate) {
			result = dialTimeout
		}
		return r, dialFault(result, wire.ReplyUnreachable, err)
	}
	u.in.Release()
	return r, nil
}

// greeting reads the 220.
func (u *session) greeting(settings *Settings) *dialError {
	r, fault := u.ask(settings, "")
	if fault != nil {
		return fault
	}
	if r.Code != 220 {
		fault = refused("the connection", r)
		if r.Class() == 4 {
			fault.blame = blameBusy
		}
		return fault
	}
	// The host name alone does not prove a loop: after a migration the server behind us
	// may have kept the name of the MX.
	first, rest, _ := strings.Cut(r.Text, " ")
	if strings.EqualFold(first, settings.Hostname) && strings.HasPrefix(rest, "ESMTP Sluice") {
		return dialFault(dialBanner, wire.ReplyRoutingLoop, errLoop.Err)
	}
	return nil
}

// ehloName returns the name to greet with. A server that has the client's address from a PROXY header tests the name
// against that address, as for SPF (RFC 7208 section 2.3). An LMTP server does not, and need not bear clients' odd names.
func (u *session) ehloName(settings *Settings) string {
	if name := u.pool.route.EHLOName; name != "" {
		return name
	}
	if u.introduced.hasAddresses() && !u.lmtp() {
		return u.introduced.heloOr(settings.Hostname)
	}
	return settings.Hostname
}

// hello sends EHLO or LHLO, and HELO if the server refuses EHLO.
func (u *session) hello(settings *Settings, name string) *dialError {
	u.ehlo = wire.EHLO{}
	verb := "EHLO"
	if u.lmtp() {
		verb = "LHLO"
	}
	r, fault := u.ask(settings, verb+" "+name)
	if fault != nil {
		return fault
	}
	if r.Class() == 2 {
		u.ehlo = wire.ParseEHLO(r)
		if u.pool.host.remote {
			u.ehlo.Ext &^= wire.Chunking // QUIRK: some offer it and refuse BDAT, which Postfix never sends
		}
		return nil
	}
	if r.Class() == 5 && !u.lmtp() {
		switch again, fault := u.ask(settings, "HELO "+name); {
		case fault == nil && again.Class() == 2:
			return nil
		case fault == nil:
			r = again
		case !errors.Is(fault, errGone): // if it hung up, its first reply says why
			return fault
		}
	}
	return refused(verb, r)
}

func (u *session) lmtp() bool { return u.pool.route.Protocol == policy.LMTP }

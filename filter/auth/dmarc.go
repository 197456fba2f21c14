package auth

import (
	"context"
	"slices"

	"blitiri.com.ar/go/spf"

	"sluice/filter"
	"sluice/mail/dkim"
)

// A severity says what follows from DMARC for a message. Greater ones are worse.
type severity uint8

const (
	harmless  severity = iota // it passes, nothing is known, or the domain asks for nothing
	vouched                   // it fails, but the domain's SPF record names the client
	passedOn                  // it fails, but seems to come from a list or a forwarder
	tagged                    // it fails, and a refusal might hit honest mail
	suspected                 // it fails, and the domain asks for quarantine
	refused                   // it fails, and the domain asks for reject
)

// A verdict is the result of DMARC for one domain in From.
type verdict struct {
	filter.Identity // no Method: there is no result
	severity        severity
	why             string // for ruleUnproven
	byOther         bool   // another domain authenticates the message
}

// assessAuthors returns the verdict for the author, or the worst one if there are several. It
// publishes nothing.
func (s *scanner) assessAuthors(ctx context.Context, e *evidence) verdict {
	if s.unsigned {
		return verdict{}
	}
	ctx, cancel := s.module.limited(ctx)
	defer cancel()
	if s.authors.only() != "" {
		return s.assess(ctx, &s.lookups.policies[0], e)
	}
	if s.exempt {
		return verdict{}
	}
	worst := verdict{Identity: filter.Identity{Method: "dmarc", Result: permerror, Reason: "From has not one domain"}}
	if s.authors.tooMany {
		worst.severity, worst.why = tagged, "From has too many addresses, or the header is too large"
	}
	for i := range s.lookups.policies {
		if v := s.assess(ctx, &s.lookups.policies[i], e); v.severity > max(worst.severity, vouched) {
			worst = v
		}
	}
	return worst
}

// assess applies DMARC to the domain of t.
func (s *scanner) assess(ctx context.Context, t *tree, e *evidence) verdict {
	p := t.policy()
	aligned, worth, known := s.aligned(ctx, t, e.proofs)
	v := verdict{Identity: filter.Identity{Method: "dmarc", Domain: t.domain, Result: pass, Authenticates: worth}}
	switch {
	case p == nil && !t.isUnsure() || p != nil && p.broken:
		v.Result = "none"
	case aligned && p != nil:
	case s.exempt:
		return verdict{Identity: filter.Identity{Authenticates: worth}} // SPF does not apply, so nothing failed
	case !known || t.isUnsure() || s.spf.Method == "" || slices.ContainsFunc(e.silent, t.mayAlign):
		v.Result = temperror
	default:
		v.Result = fail
	}
	ofAuthor := spf.None
	if !aligned && !s.exempt && s.client.IsValid() && (s.envelope.From.Domain() == "" || s.rewritten) {
		ofAuthor = s.askAuthorSPF(ctx, t)
	}
	if ofAuthor == spf.Pass {
		v.severity, v.Reason = vouched, "the domain's SPF record names the client"
	}
	if p == nil || p.broken {
		return v
	}
	r := s.module.request(ctx, p, t.domain, v.Result == fail)
	v.Policy = r.String()
	if v.Result == fail && r != none && v.severity != vouched {
		v.byOther = e.isAuthenticated() || s.rewritten
		v.severity, v.why = s.weighFailure(t, e, r, ofAuthor)
	}
	return v
}

// weighFailure returns what follows for a message that fails a policy r of quarantine or reject. The
// policy alone is no reason to refuse it (RFC 9989 section 7.4). ofAuthor is from askAuthorSPF.
func (s *scanner) weighFailure(t *tree, e *evidence, r request, ofAuthor spf.Result) (_ severity, why string) {
	byOther := e.isAuthenticated() || s.rewritten
	switch {
	case (byOther || len(e.silent) > 0) && s.signs.show(slices.Concat(e.proofs, e.silent)):
		return passedOn, ""
	case byOther:
		return tagged, "no sign of a list or a forwarder"
	case len(e.silent) > 0 || ofAuthor == spf.TempError:
		return tagged, "DNS did not answer"
	case ofAuthor == spf.PermError || s.spf.Result == permerror && t.mayAlign(proof{domain: s.spf.Domain}):
		return tagged, "the domain's SPF record is faulty"
	case s.relayed:
		return tagged, "by a relay" // which would bounce it to the forged address
	case r == reject:
		return refused, ""
	}
	return suspected, ""
}

// publishVerdict publishes a result of DMARC, with its findings.
func (s *scanner) publishVerdict(v verdict) {
	if v.Authenticates {
		s.channel.Publish(Rules.Finding(ruleAuthor, ""))
	}
	if v.Result == temperror {
		s.channel.Publish(Rules.Finding(ruleTempError, "dmarc"))
	}
	if v.byOther || v.severity == passedOn {
		s.channel.Publish(Rules.Finding(ruleRelayed, ""))
	}
	switch v.severity {
	case vouched:
		s.vouched = true
	case tagged:
		s.unproven = true
		s.channel.Publish(Rules.Finding(ruleUnproven, v.why))
	case suspected:
		s.channel.Publish(Rules.Finding(ruleSuspect, ""))
	case refused:
		s.channel.Publish(Rules.Finding(ruleForged, ""))
	}
	if v.Method != "" {
		s.state(v.identity(), "header.from", v.Domain, "policy.dmarc", v.Policy)
	}
}

// identity returns the result as other modules get it.
func (v *verdict) identity() filter.Identity {
	i := v.Identity
	i.Authenticates = i.Authenticates && i.Result != "none"
	return i
}

// isStrict reports whether only the author's very domain is aligned, for the method of one. p may be
// nil.
func (p *published) isStrict(one proof) bool {
	return p == nil || one.signed && p.strictDKIM || !one.signed && p.strictSPF
}

// mayAlign reports whether one could be aligned with t's domain, without further look-ups.
func (t *tree) mayAlign(one proof) bool {
	return one.domain == t.domain || !t.policy().isStrict(one) && dkim.Within(one.domain, t.organization())
}

// aligned reports whether a domain in proofs is aligned with the author's (RFC 9989 section 4.4).
// worth reports whether such a domain also proves something (proof.worth). known is false if DNS
// did not answer for a domain that may be aligned.
func (s *scanner) aligned(ctx context.Context, t *tree, proofs []proof) (aligned, worth, known bool) {
	known = true
	p, top := t.policy(), t.organization()
	for _, one := range proofs {
		if worth {
			break
		}
		belongs := one.domain == t.domain
		if !belongs && !p.isStrict(one) {
			belongs = one.domain == top
			if !belongs && dkim.Within(one.domain, top) {
				other := s.module.walk(ctx, one.domain)
				belongs = other.organization() == top
				known = known && !other.isUnsure()
			}
		}
		aligned, worth = aligned || belongs, worth || belongs && one.worth
	}
	return aligned, worth, known
}

// request returns the policy that p has for mail from domain, which may be below p's own domain.
// failed reports whether the mail has failed DMARC.
func (m Module) request(ctx context.Context, p *published, domain string, failed bool) request {
	r := p.policy
	if p.name != domain {
		r = p.subdomains
		if failed && p.missing != r && m.isMissing(ctx, domain) {
			r = p.missing
		}
	}
	if p.testing && r > none {
		r-- // RFC 9989 section 4.7: one level less
	}
	return r
}

package links

import (
	"bytes"
	"slices"

	"sluice/filter/internal/phrases"
	sums "sluice/filter/internal/traits"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/policy/tally"
)

// Some facts are common in honest mail, but seldom come together there. This file judges those of a message's links
// together with those of its header.

// ownLinks says how the first anchors of a message lead to the domain in From.
type ownLinks struct {
	others bool // one leads to another domain
	front  bool // one leads to the front page, as in a signature or behind a shop's logo
	deep   bool // one leads further, and does not show its address
	direct bool // such a one leads neither to a document nor through a service that counts clicks
}

// add notes an anchor that leads to a registered domain. from is that in From; shown reports that its text is its address.
func (o *ownLinks) add(href []byte, domain, from string, shown bool) {
	o.others = o.others || domain != from
	if o.others {
		return
	}
	_, address, _ := bytes.Cut(href, []byte("//"))
	host, path, _ := bytes.Cut(address, []byte("/"))
	switch {
	case isFrontPage(path):
		o.front = true
	case shown:
	case bytes.IndexByte(path, '?') >= 0: // QUIRK: mailing services count clicks at a subdomain of their customer, without https.
		o.deep, o.direct = true, o.direct || len(host) == len(domain) || hasPrefixFold(host, "www.")
	default:
		o.deep, o.direct = true, o.direct || bytes.IndexByte(path, '.') < 0
	}
}

// hidesAddress reports whether an anchor shows words or a picture in place of its address.
func (t *traits) hidesAddress() bool { return t.targets[0] != "" }

// onlyQuotesLinks reports whether all anchors show their address, and are the writer's own or the subject of a complaint.
func (t *traits) onlyQuotesLinks() bool {
	return !t.hidesAddress() && (!t.ownLinks.others || t.wording.Points[phrases.Legal] > 0)
}

// isReply reports whether the message answers another one. Anybody can write In-Reply-To, so it must quote too.
func (t *traits) isReply() bool { return t.answers && t.quote.found }

// isThrowaway reports whether the domain in From seems to be made for this mailing. Like a shop's, such a domain passes
// SPF and links to itself. But a shop writes under its domain's name, and has more to link to.
func (t *traits) isThrowaway() bool {
	return t.sum.Unrelated && t.ownLinks.deep && !t.ownLinks.front && !t.ownLinks.others && t.anchors <= fewLinks && !t.inward
}

// writesOpenly reports whether the author is believed, goes by a name that fits his address, and shows to whom he writes
// and where replies go. Such mail is mostly honest, so a link or phrase that two rules see counts once. In other mail
// the second rule says that it is out of place.
func (t *traits) writesOpenly(p sums.Proof) bool {
	s := t.sum
	return p.BelievesAuthor() && !s.Concealed && s.Brand == "" && !s.ClaimsOwn && (!s.Unrelated || s.Personal || t.sites.Of(t.from)&sites.Mailbox != 0)
}

// isLone reports whether all anchors of a short page lead to one site.
func (t *traits) isLone() bool { return t.letters < muchText && t.targets[1] == "" }

// countHonestLink returns the points for a lone link to a form, a meeting, or what may be an unlisted click counter. Such
// a link also costs the message the starter model's half, and must not count twice.
func (t *traits) countHonestLink(p sums.Proof, away bool) float64 {
	switch {
	case !away || !t.isLone() || t.listed || t.sum.Urges:
	case t.isCircular(p) && (p.IsFirm() || t.sum.Concealed): // a freemail address has no half to lose, but Bcc leaves it little room
		return Rules[elsewhere].Score
	case t.sum.UsesService(p) && t.writesOpenly(p) && !t.rented && t.sites.Of(t.from)|t.sites.Of(t.targets[0]) == 0:
		return Rules[lonePage].Score
	}
	return 0
}

// isCircular reports whether a believed author asks people to fill in a form or to join a meeting. Few have those on
// their own site, so the link is a trait of an ordinary template.
func (t *traits) isCircular(p sums.Proof) bool {
	s := t.sum
	return s.Invites(p) || t.form && p.BelievesAuthor() && !s.Urges && s.Brand == "" && !s.ClaimsOwn && !t.sites.IsService(t.from) && !t.isFalseSurvey()
}

// leavesBrand reports whether the message goes by a brand's name, and an anchor leads to a site that is not the brand's.
func (t *traits) leavesBrand() bool {
	return t.sum.Brand != "" && slices.ContainsFunc(t.targets[:], func(site string) bool { return site != "" && t.sites.Claimed(t.sum.Brand, site) != "" })
}

// findExcuses returns the excuses that hold. People who answer each other may quote anything, and a known sender need not quote.
func (t *traits) findExcuses(p sums.Proof) tally.Excuse {
	return tally.Known.If(p.KnowsAuthor()) | tally.Reply.If(t.isReply() || t.answers && p.KnowsAuthor()) |
		tally.Bulk.If(t.listed && p.BelievesList()) | tally.Notice.If(len(t.called) > 0 && t.sum.IsNotice(p)) |
		tally.Invitation.If(t.invites) | tally.Demand.If(t.isDemand()) | tally.Application.If(t.isApplication()) |
		tally.Form.If(t.hostedForm != nil && t.isCircular(p)) |
		tally.Calendar.If(t.invites && slices.ContainsFunc(t.targets[:], p.Authenticates)) // such a service cannot sign for its user
}

func (s *scanner) excuse() { s.traits.sum.Excuse(s.ch, s.traits.findExcuses) }

// judgeSender publishes the findings that depend on who has sent the message, once that and its end are known.
func (s *scanner) judgeSender() {
	t, p := &s.traits, s.traits.sum.Proof()
	if !t.ended || p.IsOpen() {
		return
	}
	s.excuse()
	t.spareSignature(p)
	s.countFiles(p)
	t.home = t.sum.LeadsHome(p)
	isPicture := s.notes[pictureOnly].state == noted && !t.home && (!t.inward || t.anchors > 0)
	s.publishIf(isPicture, pictureOnly, s.notes[pictureOnly].part)
	s.publishIf(t.hostedForm != nil, hosted, t.hostedForm)
	// Sending services often count clicks without https, so a link elsewhere counts only against an author who is not believed.
	mayCount := t.hidesAddress() && !t.sum.HasOwnLink(p) && !isPicture && !t.listed
	s.publishIf(t.anchors > 0 && t.anchors <= fewLinks && !t.secure && !t.onlyQuotesLinks() && (!mayCount || !p.BelievesAuthor()), unencrypted, nil)
	if len(t.called) > 0 {
		s.ch.PublishFor(s.envelope, t.to, Rules[calledInLink].Finding(nil), func(address string) bool { return slices.Contains(t.called, address) })
	}
	phrased := s.judgeWording(p)
	away, lone := t.hidesAddress() && !t.home && !isPicture, t.isLone() && !t.isCircular(p)
	s.publishIf(t.isThrowaway() && t.ownLinks.direct && !t.secure, throwawaySite, nil)
	s.publishIf(away && t.anchors <= fewLinks && !t.listed && (t.sum.ClaimsOwn || t.leavesBrand() && !t.sum.Invites(p)), borrowedName, nil)
	s.publishIf(t.freePicture && t.hidesAddress() && !t.home, freePicture, nil)
	s.publishIf(t.sum.ClaimsReply && !t.quote.found && (!t.hidesAddress() || t.onlyBlank), falseReply, nil)
	s.publishIf(away && lone, lonePage, nil)
	s.publishIf(away && !lone, elsewhere, nil)
	sender.Described.Publish(s.ch, sender.Description{
		Clickable: t.clickable, Home: t.home, OwnPicture: t.ownPicture, Throwaway: t.isThrowaway() && !t.isReply(), Demand: t.isDemand(), Application: t.isApplication(),
		Phrased: phrased + t.countHonestLink(p, away), Relayed: t.sum.IsRelayedNotice(p), Reply: t.isReply(), Sites: t.sum.Sites,
	})
}

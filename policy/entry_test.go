package policy

import "testing"

func (p textPeople) Compare(_ Mailbox, s *OriginSought) {
	for _, e := range p.allow {
		s.Allow([]byte(e))
	}
	for _, e := range p.block {
		s.Block([]byte(e))
	}
}

// postOf returns the Origin of a post of talk@lists.test.
func postOf(author string, proof Proof, unvouched bool) Origin {
	o := originOf("talk-bounces@lists.test", author, proof)
	o.Author.List, o.Author.Unvouched = Mailbox{"talk", "lists.test"}, unvouched
	return o
}

func TestEntriesMatchAMailingList(t *testing.T) {
	const talk, bo = "talk@lists.test", "bo@member.test"
	for _, c := range []struct {
		allow, block string
		proof        Proof
		unvouched    bool
		want         Listing
		entry        string
	}{
		{"", talk, Proven, false, Blocked, talk},
		{"", talk, Forged, true, Blocked, talk},
		{"other@lists.test", "third@lists.test", Unproven, false, Unlisted, ""},
		{talk, "", Forged, false, Allowed, talk},
		{"lists.test", "", Forged, false, Allowed, "lists.test"},
		{talk + ";lists.test", "", Forged, true, Unlisted, ""},
		{talk + " 192.0.2.0/24 198.51.100.0/24", "", Forged, true, Allowed, talk + " 192.0.2.0/24"},
		{talk, "lists.test", Unproven, false, Allowed, talk},
		{"lists.test", talk, Unproven, false, Blocked, talk},
		{talk, ".test", Unproven, false, Allowed, talk},
		{talk, bo, Unproven, false, Blocked, bo},
		{talk, "member.test", Proven, false, Blocked, "member.test"},
		{talk, "192.0.2.7", Unproven, false, Blocked, "192.0.2.7"},
	} {
		inFile, ofMailbox := site(), site()
		inFile.Allow, inFile.Block = listOf(t, entriesIn(c.allow)...), listOf(t, entriesIn(c.block)...)
		ofMailbox.People = textPeople{allow: entriesIn(c.allow), block: entriesIn(c.block)}
		o, ann := postOf(bo, c.proof, c.unvouched), Mailbox{"ann", "y.test"}
		rule, other := RuleAllow, RuleBlock
		if c.want == Blocked {
			rule, other = other, rule
		}
		for level, s := range map[string]*Snapshot{"top level": mustNew(t, inFile), "mailbox": mustNew(t, ofMailbox)} {
			if got, entry := s.ListedFor(ann, o), s.FindEntry(ann, o, rule, level); got != c.want || entry != c.entry {
				t.Errorf("%+v, %s: %d by %q", c, level, got, entry)
			}
			if entry := s.FindEntry(ann, o, other, level) + s.FindEntry(ann, o, rule, "tenant"); entry != "" {
				t.Errorf("%+v, %s: %q explains another finding", c, level, entry)
			}
		}
	}
}

func TestEntryForAPost(t *testing.T) {
	const talk, bo = "talk@lists.test", "bo@member.test"
	for _, c := range []struct {
		author       string
		proof        Proof
		unvouched    bool
		allow, block string
	}{
		{bo, Proven, false, bo, bo},
		{bo, Unproven, false, talk, bo},
		{bo, Forged, false, talk, talk},
		{"000001a2b3c4d5e6-dmarc-request@lists.test", Proven, false, talk, talk},
		{"ceo@y.test", Forged, true, "", talk},
	} {
		o, shared := postOf(c.author, c.proof, c.unvouched), func(string) bool { return false }
		if allow, block := o.AllowEntry(shared), o.BlockEntry(shared); allow != c.allow || block != c.block {
			t.Errorf("%+v: got %q and %q", c, allow, block)
		}
	}
}

package policy

import (
	"slices"

	"github.com/gaissmai/bart"
)

// FindEntry returns the entry behind a finding of RuleAllow or RuleBlock, in normal form and with the one network that
// matches. level is the finding's Detail. It is "" if the recipient's lists of that level no longer say so. Do not log it.
//
// For any other rule it returns an allow entry, or an exemption from that rule, that names the sender. It need not match.
func (s *Snapshot) FindEntry(to Mailbox, o Origin, rule, level string) string {
	if rule != RuleAllow && rule != RuleBlock {
		return s.findNaming(to, o, rule, level)
	}
	for _, m := range o.Coauthors {
		if entry := s.FindEntry(to, o.withAuthor(m), rule, level); entry != "" {
			return entry
		}
	}
	sought := SeekOrigin(o, nil)
	if level == mailboxLevel {
		s.ask().Compare(s.Person(to), &sought)
	}
	if sc := s.Scope(to); sc != nil {
		for _, l := range sc.lists {
			l = l.now()
			if l.level == level && sought.Listing() == Unlisted {
				sought.search(l)
			}
		}
	}
	found, of, m := sought.decide()
	if !(found == Allowed && rule == RuleAllow || found == Blocked && rule == RuleBlock) {
		return ""
	}
	entry := of.senderPart(m)
	if network, err := of.peer.Prefix(int(m.network)); err == nil && network.IsValid() {
		entry = slices.Concat(entry, blank, []byte(network.String()))
	}
	normal, _ := NormalEntry(string(entry)) // an error leaves it unknown
	return normal
}

func (s *Snapshot) findNaming(to Mailbox, o Origin, rule, level string) (found string) {
	sought := SeekOrigin(o, nil)
	addresses := []*Sought{&sought.path, &sought.list, &sought.author}
	sought.see = func(entry []byte) {
		sender, _ := cutSender(entry)
		if slices.ContainsFunc(addresses, func(a *Sought) bool { return a.isOf(unquoteAmbiguous(sender)) }) {
			found = string(entry)
		}
	}
	if level == mailboxLevel {
		s.ask().Compare(s.Person(to), &sought)
	}
	all := slices.Clone(s.Scope(to).lists)
	for _, f := range s.Scope(to).forgiveness {
		if slices.Contains(f.Rules, rule) {
			all = append(all, lists{allow: f.Senders, level: f.level})
		}
	}
	for _, l := range all {
		l = l.now()
		if l.level != level || l.allow == nil || found != "" {
			continue
		}
		for _, a := range addresses {
			for i := range slices.Backward(a.address) { // the narrowest last
				if entry := l.allow.entryOf(string(a.address[i:])); entry != "" {
					sought.see([]byte(entry))
				}
			}
		}
	}
	return found
}

// entryOf returns what l has for a sender part, as one entry, or "".
func (l *List) entryOf(sender string) string {
	networks, has := l.networks[sender].(*bart.Lite)
	if !has && !l.senders[sender] {
		return ""
	}
	entry := quoteAmbiguous(sender)
	if has {
		for p := range networks.AllSorted() {
			entry += " " + p.String()
		}
	}
	return entry
}

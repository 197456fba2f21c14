package policy

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"sluice/policy/tally"
)

// rules are the merged settings of rules at one level.
type rules struct {
	byName map[string]rule
	digest string
	vault  bool // one of them names the vault as its route
}

func (r *rules) of(name string) rule {
	if r == nil {
		return rule{}
	}
	one := r.byName[name]
	if one.acts && one.action == Deliver && tally.TagsByPoints(name) {
		one.scored = true // with 0, unless a score is set
	}
	return one
}

// lay returns a copy of before with the settings of a more specific level laid over it. For the
// global level before is nil. The result keeps the settings of rules that are off, because the next
// level may turn these rules on. So call intern only after the last level.
func (b *builder) lay(before *Scope, tenant string, level *Level, path string) *Scope {
	sc := Scope{ambiguity: ScanAll, overLimit: RejectOver, unscannable: Closed}
	if before != nil {
		sc = *before
		if level.Contact != "" {
			sc.contact = level.Contact
		}
	}
	sc.Tenant = tenant
	sc.values.lay(level)
	where := levelAt(path)
	if path != "" {
		path += "."
	}
	if level.AliasOf != "" && where != "domain" {
		b.fail(path+"alias_of", "only a domain can be an alias; write it under domain_settings")
	}
	b.addContact(path+"contact", level.Contact)
	sc.shadow = sc.shadow || level.Shadow
	sc.soft = sc.soft || level.Soft
	if level.Copies != nil {
		sc.copies = *level.Copies
	}
	if level.SubjectMark != nil {
		sc.mark = *level.SubjectMark
		if strings.ContainsFunc(sc.mark, unicode.IsControl) {
			b.fail(path+"subject_mark", "must be one line without control characters")
		}
	}
	if level.Sensitivity != "" && level.Sensitivity.Factor() == 0 {
		b.fail(path+"sensitivity", "not relaxed, normal or strict")
	}
	if a := level.Attachments; a != nil {
		if b.opaques[a.Name] == nil {
			b.opaques[a.Name] = a
		}
		sc.attachments = b.opaques[a.Name] // so that equal ones compare equal
	}
	switch level.Quarantine {
	case "":
	case AtSender:
		sc.quarantine = atSender
	default:
		sc.quarantine = b.target(level.Quarantine)
		if sc.quarantine == nil {
			b.fail(path+"quarantine", errNoRoute(level.Quarantine))
		}
	}
	layWord(b, &sc.ambiguity, level.Ambiguity, ambiguities, path+"ambiguity", errAmbiguity)
	layWord(b, &sc.overLimit, level.OverLimit, overLimits, path+"over_limit", errOverLimit)
	layWord(b, &sc.unscannable, level.Unscannable, failurePolicies, path+"unscannable", errUnscannable)
	b.layRules(&sc, level, path)
	b.layUserRules(&sc, level, path)
	b.layProtected(&sc, level, path)
	b.layBanned(&sc, level, where, path)
	b.layThresholds(&sc, level, path)
	b.layGreylist(&sc, level.Greylist, path)
	for _, l := range []lists{
		{allow: level.Allow, block: level.Block, level: where},
		{allow: level.AllowFirst, block: level.BlockFirst, level: where},
	} {
		if digestOf(l.allow) != [2]uint64{} || digestOf(l.block) != [2]uint64{} {
			sc.lists = append([]lists{l}, sc.lists...)
			sc.listDigest = fmt.Sprintf("%s %x/%x %s", where, digestOf(l.allow), digestOf(l.block), sc.listDigest)
		}
	}
	if before == nil && b.live != nil {
		sc.lists = append([]lists{{live: b.live}}, sc.lists...)
	}
	sc.layForgiveness(level.Forgive, where)
	b.layOutgoing(&sc, level.Outgoing, where, path)
	return &sc
}

// levelAt returns the name of the level at path.
func levelAt(path string) string {
	if _, below, ok := strings.Cut(path, "]."); ok && strings.HasPrefix(path, "tenants[") {
		path = below
	}
	switch {
	case path == "":
		return "top level"
	case strings.HasPrefix(path, "tenants["):
		return "tenant"
	case strings.HasPrefix(path, "domain_settings["):
		return "domain"
	case strings.HasPrefix(path, "groups["):
		return "group"
	}
	return mailboxLevel
}

func digestOf(l *List) [2]uint64 {
	if l == nil {
		return [2]uint64{}
	}
	return l.digest
}

// layWord stores word in *to if it is set and known. problem is the error for an unknown word.
func layWord[W ~string](b *builder, to *W, word W, known map[W]Action, path string, problem error) {
	if word == "" {
		return
	}
	if _, ok := known[word]; !ok {
		b.fail(path, problem.Error())
		return
	}
	*to = word
}

// layRules lays a level's settings of rules over those of the level before.
func (b *builder) layRules(sc *Scope, level *Level, path string) {
	if len(level.Rules)+len(level.UserRules) == 0 && sc.rules != nil {
		return
	}
	out := &rules{byName: make(map[string]rule, len(level.Rules))}
	if sc.rules != nil {
		maps.Copy(out.byName, sc.rules.byName)
	}
	for i := range level.UserRules {
		u, r := &level.UserRules[i], rule{}
		b.layRule(&r, RuleSetting{Action: u.Action, Score: u.Score, Route: u.Route, Text: u.Text}, sc.quarantine, index(path+"user_rules", i))
		out.byName[userPrefix+u.Name] = r
	}
	for _, name := range slices.Sorted(maps.Keys(level.Rules)) { // for a fixed order of errors
		if name == "" {
			b.fail(path+"rules[]", "a rule needs a name")
		}
		r := out.byName[name]
		b.layRule(&r, level.Rules[name], sc.quarantine, path+"rules["+name+"]")
		out.byName[name] = r
	}
	out.sum()
	sc.rules = out
}

// layRule lays one setting over r.
func (b *builder) layRule(r *rule, set RuleSetting, quarantine *Route, path string) {
	if set.Action != nil || set.Route != "" {
		r.route = nil
	}
	if set.Route != "" {
		r.route = b.target(set.Route)
		if r.route == nil {
			b.fail(path+".route", errNoRoute(set.Route))
		}
	}
	if set.Off != nil {
		r.off = *set.Off
	}
	if set.Score != nil {
		if math.IsNaN(*set.Score) || math.Abs(*set.Score) > tally.MaxPoints {
			b.fail(path+".score", "not a number between -1000000 and 1000000")
		}
		r.score, r.scored = *set.Score, true
	}
	if set.Action != nil {
		r.action, r.acts = *set.Action, true
		switch {
		case int(r.action) >= Actions:
			b.fail(path+".action", ErrAction.Error())
		case r.action == Divert && set.Route == "":
			b.fail(path+".route", "divert needs the name of a route")
		case r.action == Divert && r.route.IsVault():
			b.fail(path+".route", "the vault takes only quarantined mail: use action: quarantine")
		case r.action == Quarantine && set.Route == "" && quarantine == nil:
			b.fail(path+".action", errNowhere)
		}
	}
	if set.Text != "" {
		b.checkWords(path+".text", set.Text)
		r.text = set.Text
	}
	r.soft = r.soft || set.Soft
	r.shadow = r.shadow || set.Shadow
}

// sum sets the digest. It ignores rules without settings, and settings of rules that are off.
func (r *rules) sum() {
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(r.byName)) {
		one := r.byName[name]
		r.vault = r.vault || one.route.IsVault()
		switch {
		case one == rule{}:
		case one.off && strings.HasPrefix(name, userPrefix) && name != RuleUserFailed: // as if it were not there
		case one.off:
			fmt.Fprintf(h, "%q off\n", name)
		default:
			fmt.Fprintf(h, "%q %t %s %q %t %d %t %t %q\n", name,
				one.acts, one.action, one.route.name(), one.scored, tally.ToGrains(one.score), one.soft, one.shadow, one.text)
		}
	}
	r.digest = digestHex(h)
}

func digestHex(h hash.Hash) string { return hex.EncodeToString(h.Sum(nil)[:8]) }

func (rt *Route) name() string {
	if rt == nil {
		return ""
	}
	return rt.Name
}

// layThresholds takes the merged thresholds from sc.values. A more severe action must not have a
// lower threshold.
func (b *builder) layThresholds(sc *Scope, level *Level, path string) {
	last, lastName, merged := 0.0, "", sc.values.Thresholds
	for _, t := range []struct {
		name            string
		to, merged, set *float64
	}{
		{"tag", &sc.thresholds.tag, merged.Tag, level.Thresholds.Tag},
		{"quarantine", &sc.thresholds.quarantine, merged.Quarantine, level.Thresholds.Quarantine},
		{"reject", &sc.thresholds.reject, merged.Reject, level.Thresholds.Reject},
		{"greylist", &sc.thresholds.greylist, merged.Greylist, level.Thresholds.Greylist},
	} {
		at := path + "thresholds." + t.name
		if t.merged != nil {
			*t.to = *t.merged
		}
		switch score := *t.to; {
		case math.IsNaN(score) || score < 0 || score > tally.MaxPoints:
			if t.set != nil {
				b.fail(at, "not a number between 0 and 1000000")
			}
		case score == 0, t.to == &sc.thresholds.greylist: // 0 means never, and greylisting may start at any score
		case score < last && level.Thresholds != Thresholds{}:
			b.fail(at, "below thresholds."+lastName)
		default:
			last, lastName = score, t.name
		}
	}
	if set := level.Thresholds.Quarantine; set != nil && *set != 0 && sc.quarantine == nil {
		b.fail(path+"thresholds.quarantine", errNowhere)
	}
}

// intern returns the Scope that all recipients with the policy of sc share. It may replace sc by
// one that differs in settings without effect, so no further level may be laid over the result.
func (b *builder) intern(sc *Scope) *Scope {
	h := sha256.New()
	fmt.Fprintf(h, "%q %d %d %d %q %q %q %s %s %s %s %s %t %t", sc.Tenant,
		thresholdGrains(sc.thresholds.tag), thresholdGrains(sc.thresholds.quarantine), thresholdGrains(sc.thresholds.reject),
		sc.mark, sc.contact, sc.quarantine.name(), sc.rules.digest, sc.listDigest,
		sc.ambiguity, sc.overLimit, sc.unscannable, sc.shadow, sc.soft)
	if g := sc.greylist; g.Mode == GreylistDoubt || g.Mode == GreylistAll {
		fmt.Fprintf(h, " greylist %s %s %d", g.Mode, sc.GreylistDelay(), thresholdGrains(sc.thresholds.greylist))
	}
	if user := sc.user.digest(sc.rules); user != "" {
		fmt.Fprintf(h, " user %s", user)
	}
	if sc.attachments != nil {
		fmt.Fprintf(h, " attachments %q", sc.attachments.Name)
	}
	if s := sc.values.Sensitivity; s != "" {
		fmt.Fprintf(h, " sensitivity %s", s)
	}
	if d := sc.values.Digest; d.At != nil || d.Zone != "" || d.To != "" {
		fmt.Fprintf(h, " digest %t %q %q %q", d.At == nil, d.At, d.Zone, d.To)
	}
	if full := sc.values.Digest.Full; full != nil && *full {
		fmt.Fprint(h, " full digest")
	}
	if sc.copies {
		fmt.Fprint(h, " copies")
	}
	if sc.postmaster {
		fmt.Fprint(h, " postmaster")
	}
	sc.digestForgiveness(h)
	sc.digestProtected(h)
	sc.digestBanned(h)
	sc.digestOutgoing(h)
	sc.id = digestHex(h)
	if same := b.interned[sc.id]; same != nil {
		return same
	}
	b.interned[sc.id] = sc
	return sc
}

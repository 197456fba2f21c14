package daemon

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/internal/language"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/encryption"
	"sluice/tracking"
	"sluice/tracking/explain"
	"sluice/tracking/remedy"
)

// A RuleStory explains a rule to an operator.
type RuleStory struct {
	Rule    string   `json:"rule"`
	Meaning string   `json:"meaning"`
	Score   float64  `json:"score"`  // by default
	Action  string   `json:"action"` // by default; deliver: only the score counts
	Plain   string   `json:"plain"`  // the meaning for everybody
	Helps   []string `json:"helps"`  // what the sender can do
	Advice  []advice `json:"advice"`
}

// An advice is one thing that an operator can do about a rule.
type advice struct {
	To    string `json:"to"`
	Write string `json:"write,omitempty"` // into the configuration
}

// adviseOn returns what an operator can do about a rule of a module.
func adviseOn(r filter.Rule) (all []advice) {
	set := func(to, setting string) advice { return advice{to, fmt.Sprintf("rules: {%s: {%s}}", r.Name, setting)} }
	switch {
	case r.Name == encryption.RuleKey:
		return []advice{{To: "Renew or remove the recipient's key in relay.encrypt."}}
	case r.Name == policy.RuleAllow || r.Name == policy.RuleForgiven:
		return []advice{set("To ignore all such entries", "off: true")}
	case r.Name == policy.RuleBlock:
		all = []advice{{To: "To let one sender through, remove the entry from its block list."}}
	case catalog.Find(r.Name).IsIn(catalog.Outgoing, catalog.Leak): // no list applies to outgoing mail
		off := set("To turn it off", "off: true")
		return []advice{{off.To, "outgoing: {" + off.Write + "}"}}
	default:
		all = []advice{
			{"To exempt one sender", fmt.Sprintf("allow: [{sender: ADDRESS, rules: [%s]}]", r.Name)},
			{To: "Unless its From is authenticated, ADDRESS needs a network: bo@example.org 192.0.2.0/24. For the entry that fits a message, run sluice explain with its id."},
		}
	}
	switch { // points and actions are independent of each other
	case r.Force == policy.Deliver && r.Class == policy.Plain && r.Score != 0:
		all = append(all, set("To give other points", "score: "+strconv.FormatFloat(r.Score/2, 'f', -1, 64)))
	case r.Force.Over(policy.Tag) && r.Score == 0:
		all = append(all, set("To deliver such mail with a tag", "action: tag"))
	}
	return append(all, set("To turn it off for everybody", "off: true"))
}

// StoryOf returns the story of a rule. ok is false if there is no such rule.
func StoryOf(name string) (s RuleStory, ok bool) {
	s = storyAmong(assemble.ListRules(), name)
	return s, s.Meaning != ""
}

// storyAmong returns the story of one of these rules or of a fixed one. Without such a rule it has no Meaning.
func storyAmong(rules []filter.Rule, name string) (s RuleStory) {
	s.Rule, s.Action = name, "deliver"
	if at := slices.IndexFunc(rules, func(r filter.Rule) bool { return r.Name == name }); at >= 0 {
		r := rules[at]
		s.Meaning, s.Score, s.Action = strings.ReplaceAll(r.Text, "`", ""), r.Score, r.Force.String()
		s.Advice = adviseOn(r)
	} else if r := catalog.Find(name); !r.IsFixed() {
		return s
	} else {
		s.Meaning = strings.ReplaceAll(r.Definition(), "`", "")
		s.Advice = []advice{{To: "It cannot be changed under rules or allow. If a setting is named above, change that."}}
	}
	e := tracking.Explain(name)
	s.Plain = tracking.Sentence(e.Why)
	for _, h := range e.Helps {
		s.Helps = append(s.Helps, h.Do+". "+h.How)
	}
	return s
}

// A MessageStory says who has sent a message, and what lets it through.
type MessageStory struct {
	ID    string   `json:"id"`
	Notes []advice `json:"notes"`
}

func tellMessage(a remedy.Adviser, o *tracking.Outcome) MessageStory {
	s := MessageStory{ID: o.ID}
	note := func(text, write string) {
		if one := (advice{text, write}); text != "" && !slices.Contains(s.Notes, one) {
			s.Notes = append(s.Notes, one)
		}
	}
	note("Verdict: "+describeVerdict(o), "")
	for _, part := range o.Split() {
		text := language.Staff.Text(explain.Forecast(part))
		if part != o {
			text = strings.TrimSuffix(describePart(part)+". "+text, ". ")
		}
		note(text, "")
	}
	from := remedy.DescribeSender(o)
	note(language.Staff.Text(from.Text, from.First), "")
	entries := a.Entries(o, true)
	for _, one := range a.ListStopped(o) {
		for _, said := range one.Explain(true) {
			note(language.Staff.Text(said.Text, said.First, said.Second), "")
		}
		switch block, level := one.FindEntry(policy.RuleBlock); {
		case one.Listing() == policy.Blocked:
			note("It is blocked for "+one.Mailbox+" by the entry "+block+" ("+strings.Replace(level, "top level", "global", 1)+").", "")
		case one.Listing() == policy.Unlisted && len(one.Obstacles()) == 0 && len(entries) > 0:
			note("To let it through, add to the settings of "+one.Mailbox, fmt.Sprintf("allow: [%q]", entries[0]))
			note(remedy.Warn(entries[0]), "")
		}
	}
	return s
}

// describePart returns the verdict for some recipients who fared alike.
func describePart(part *tracking.Outcome) string {
	var whom []string
	for _, to := range part.To {
		whom = append(whom, tracking.QuoteAddress(to.Address))
	}
	return "For " + strings.Join(whom, ", ") + ": " + describeVerdict(part)
}

func describeVerdict(o *tracking.Outcome) string {
	return strings.TrimSuffix(tracking.DescribeVerdict(o.Verdict, o.Tagged)+", rule "+o.Rule, ", rule ")
}

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/internal/mail/mailaddr"
	"sluice/tracking"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/filter/dnsbl"
	"sluice/internal/filter/sender"
	"sluice/internal/outgoing/encryption"
	"sluice/policy"
)

// senderFacts are all facts about a sender.
type senderFacts struct {
	Subject    string          `json:"subject"`
	PTR        string          `json:"ptr"`   // confirmed; empty: none
	Lists      []dnsbl.Listing `json:"lists"` // those that list the sender
	Reputation standing        `json:"reputation"`
	// Known is true for a known sender. What the people of a tenant have released or reported is left out.
	Known bool `json:"known,omitempty"`
	// Unanswered has what could not be looked up: "host name", "reputation", or "DNS list" and a name.
	Unanswered []string `json:"unanswered,omitempty"`
}

// A standing counts a sender's good messages, his bad ones, and the recipients who do not exist. The
// numbers decrease with time.
type standing struct {
	Good    float64 `json:"good"`
	Bad     float64 `json:"bad"`
	Unknown float64 `json:"unknown"`
	Score   float64 `json:"score"` // added to its next message
}

var errNoSender = errors.New("want an IP address or a domain")

// senderName returns the name under which the reputation of an address or domain is stored.
func (p *program) senderName(text string) (string, error) {
	if client, err := netip.ParseAddr(text); err == nil {
		return client.Unmap().WithZone("").String(), nil
	}
	name := mailaddr.Fold(strings.TrimSuffix(text, "."))
	if at := strings.LastIndexByte(name, '@'); at >= 0 && config.IsDomain(name[at+1:]) {
		if own := sender.NameOf(name, p.state.Load().conf.KnownSites); strings.Contains(own, "@") {
			return own, nil
		}
		return "", fmt.Errorf("%w; write %s, as single addresses are remembered only at providers that give one to anybody", errNoSender, name[at+1:])
	}
	if !config.IsDomain(name) || !strings.Contains(name, ".") {
		return "", errNoSender
	}
	return name, nil
}

// explain collects the facts about a sender.
func (p *program) explain(ctx context.Context, sender string) senderFacts {
	conf := p.state.Load().conf
	e := senderFacts{Subject: sender, Lists: []dnsbl.Listing{}, Reputation: p.standing(sender)}
	if client, err := netip.ParseAddr(sender); err == nil {
		naming, cancel := context.WithTimeout(ctx, conf.DNS.Timeout)
		defer cancel()
		if e.PTR, err = p.dns.HostName(naming, client); err != nil {
			e.Unanswered = append(e.Unanswered, "host name")
		}
	} else {
		e.Known = conf.isKnown(sender)
	}
	if p.pod.pingRedis(ctx) != nil {
		e.Unanswered = append(e.Unanswered, "reputation")
	}
	if conf.built.Lists != nil {
		var silent []string
		e.Lists, silent = conf.built.Lists.LookUp(ctx, sender[strings.LastIndexByte(sender, '@')+1:])
		for _, name := range silent {
			e.Unanswered = append(e.Unanswered, "DNS list "+name)
		}
	}
	return e
}

func (p *program) standing(sender string) standing {
	s := p.state.Load().conf.NewReputation(p.pod).Standing(sender)
	short := func(n float32) float64 { return math.Round(float64(n)*100) / 100 }
	return standing{short(s.Good), short(s.Bad), short(s.Unknown), s.Score}
}

func (p *program) serveExplain(w http.ResponseWriter, r *http.Request) {
	if rule, ok := p.state.Load().conf.built.Plugins.Rule(r.URL.Query().Get("subject")); ok {
		answerJSON(w, storyAmong([]filter.Rule{rule}, rule.Name))
		return
	}
	sender, err := p.senderName(r.URL.Query().Get("subject"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	answerJSON(w, p.explain(r.Context(), sender))
}

func (p *program) serveForget(w http.ResponseWriter, r *http.Request) {
	sender, err := p.senderName(r.URL.Query().Get("subject"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	p.state.Load().conf.NewReputation(p.pod).Forget(sender)
	if err := p.pod.pingRedis(r.Context()); err != nil {
		answer(w, http.StatusServiceUnavailable, "not forgotten: "+err.Error())
		return
	}
	answer(w, http.StatusOK, "forgotten: "+sender)
}

// A ruleStory explains a rule to an operator.
type ruleStory struct {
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
	switch module, _, _ := strings.Cut(r.Name, "."); {
	case r.Name == encryption.RuleKey:
		return []advice{{To: "Renew or remove the recipient's key in relay.encrypt."}}
	case r.Name == policy.RuleAllow || r.Name == policy.RuleForgiven:
		return []advice{set("To ignore all such entries", "off: true")}
	case r.Name == policy.RuleBlock:
		all = []advice{{To: "To let one sender through, remove the entry from its block list."}}
	case module == "outgoing" || module == "leak": // no list applies to outgoing mail
		off := set("To turn it off", "off: true")
		return []advice{{off.To, "outgoing: {" + off.Write + "}"}}
	default:
		all = []advice{{"To forgive it for one sender", fmt.Sprintf("allow: [{sender: ADDRESS, rules: [%s]}]", r.Name)}}
	}
	switch { // points and actions are independent of each other
	case r.Force == policy.Deliver && r.Class == policy.Plain && r.Score != 0:
		all = append(all, set("To give other points", "score: "+decimal(r.Score/2)))
	case r.Force.Over(policy.Tag) && r.Score == 0:
		all = append(all, set("To deliver such mail with a mark", "action: tag"))
	}
	return append(all, set("To turn it off for everybody", "off: true"))
}

// storyOf returns the story of a rule. ok is false if there is no such rule.
func storyOf(name string) (s ruleStory, ok bool) {
	s = storyAmong(assemble.ListRules(), name)
	return s, s.Meaning != ""
}

// storyAmong returns the story of one of these rules or of assemble.FormRules. Without such a rule it has no Meaning.
func storyAmong(rules []filter.Rule, name string) (s ruleStory) {
	s.Rule, s.Action = name, "deliver"
	if at := slices.IndexFunc(rules, func(r filter.Rule) bool { return r.Name == name }); at >= 0 {
		r := rules[at]
		s.Meaning, s.Score, s.Action = strings.ReplaceAll(r.Text, "`", ""), r.Score, r.Force.String()
		s.Advice = adviseOn(r)
	} else if s.Meaning = strings.ReplaceAll(assemble.FormRules[name], "`", ""); s.Meaning == "" {
		return s
	} else {
		s.Advice = []advice{{To: "It cannot be changed under rules or allow. If a setting is named above, change that."}}
	}
	e := tracking.Explain(name)
	s.Plain = tracking.Sentence(e.Why)
	for _, h := range e.Helps {
		s.Helps = append(s.Helps, h.Do+". "+h.How)
	}
	return s
}

func (s *ruleStory) print(a *app, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(a.stdout).Encode(s)
	}
	fmt.Fprintf(a.stdout, "%s: %s\n", s.Rule, s.Meaning)
	switch {
	case s.Action != "deliver":
		fmt.Fprintf(a.stdout, "\nBy itself it asks for: %s.\n", s.Action)
	case s.Score != 0:
		fmt.Fprintf(a.stdout, "\nIt gives %s points.\n", decimal(s.Score))
	}
	if len(s.Helps) > 0 {
		fmt.Fprintf(a.stdout, "\nWhat its sender can do:\n  %s\n", strings.Join(s.Helps, "\n  "))
	}
	fmt.Fprintln(a.stdout)
	for _, one := range s.Advice {
		fmt.Fprintln(a.stdout, strings.TrimSuffix(one.To+": "+one.Write, ": "))
	}
	return nil
}

package daemon

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"sluice/config"
	"sluice/config/tenant/audit"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/dnsbl"
	"sluice/filter/sender"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/tracking"
)

// SenderFacts are all facts about a sender.
type SenderFacts struct {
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

// senders tells operators what is known of a sender, and forgets it for them.
type senders struct {
	site *site.Site
	pod  *pod
	dns  *dns.Resolver
	mail *tracking.Log
}

var errNoSender = errors.New("want an IP address or a domain")

// senderName returns the name under which the reputation of an address or domain is stored.
func (s senders) senderName(text string) (string, error) {
	if client, err := netip.ParseAddr(text); err == nil {
		return client.Unmap().WithZone("").String(), nil
	}
	name := mailaddr.Fold(strings.TrimSuffix(text, "."))
	if at := strings.LastIndexByte(name, '@'); at >= 0 && config.IsDomain(name[at+1:]) {
		if own := sender.NameOf(name, s.site.Config().KnownSites); strings.Contains(own, "@") {
			return own, nil
		}
		return "", fmt.Errorf("%w; write %s, as single addresses are remembered only at freemail providers", errNoSender, name[at+1:])
	}
	if !config.IsDomain(name) || !strings.Contains(name, ".") {
		return "", errNoSender
	}
	return name, nil
}

// explain collects the facts about a sender.
func (s senders) explain(ctx context.Context, sender string) SenderFacts {
	state := s.site.State()
	conf := state.Config
	e := SenderFacts{Subject: sender, Lists: []dnsbl.Listing{}, Reputation: s.standing(sender)}
	if client, err := netip.ParseAddr(sender); err == nil {
		naming, cancel := context.WithTimeout(ctx, conf.DNS.Timeout)
		defer cancel()
		if e.PTR, err = s.dns.HostName(naming, client); err != nil {
			e.Unanswered = append(e.Unanswered, "host name")
		}
	} else {
		e.Known = s.isKnown(conf, sender)
	}
	if s.pod.pingRedis(ctx) != nil {
		e.Unanswered = append(e.Unanswered, "reputation")
	}
	if state.Chains.Lists != nil {
		var silent []string
		e.Lists, silent = state.Chains.Lists.LookUp(ctx, sender[strings.LastIndexByte(sender, '@')+1:])
		for _, name := range silent {
			e.Unanswered = append(e.Unanswered, "DNS list "+name)
		}
	}
	return e
}

// isKnown reports whether a domain or an address is that of a known sender, whatever the tenant.
func (s senders) isKnown(conf site.Config, address string) bool {
	return conf.NewKnownSenders(s.pod).Is("", sender.NameOf(address, conf.KnownSites))
}

func (s senders) standing(sender string) standing {
	has := s.site.Config().NewReputation(s.pod).Standing(sender)
	short := func(n float32) float64 { return math.Round(float64(n)*100) / 100 }
	return standing{short(has.Good), short(has.Bad), short(has.Unknown), has.Score}
}

// messageID matches the id of a transaction. No domain ends in a number.
var messageID = regexp.MustCompile(`^[0-9A-Za-z]{13}\.\d+$`)

func (s senders) serveExplain(w http.ResponseWriter, r *http.Request) {
	if id := r.URL.Query().Get("subject"); messageID.MatchString(id) {
		switch o, pods := s.mail.Get(r.Context(), strings.ToUpper(id), policy.Everybody); {
		case o != nil:
			answerJSON(w, tellMessage(s.site.Adviser(), o))
		case slices.ContainsFunc(pods, func(p tracking.Pod) bool { return !p.OK }):
			answer(w, http.StatusServiceUnavailable, "no message with this id was found, but a pod or store did not answer")
		default:
			answer(w, http.StatusNotFound, "the history has no message with this id")
		}
		return
	}
	if rule, ok := s.site.State().Chains.Plugins.Rule(r.URL.Query().Get("subject")); ok {
		answerJSON(w, storyAmong([]filter.Rule{rule}, rule.Name))
		return
	}
	sender, err := s.senderName(r.URL.Query().Get("subject"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	answerJSON(w, s.explain(r.Context(), sender))
}

func (s senders) serveForget(w http.ResponseWriter, r *http.Request) {
	sender, err := s.senderName(r.URL.Query().Get("subject"))
	if err != nil {
		answer(w, http.StatusBadRequest, err.Error())
		return
	}
	s.site.Config().NewReputation(s.pod).Forget(sender)
	if err := s.pod.pingRedis(r.Context()); err != nil {
		answer(w, http.StatusServiceUnavailable, "not forgotten: "+err.Error())
		return
	}
	logCommand(s.site, r, audit.Change{Kind: "forget", Name: r.URL.Query().Get("subject"), After: "yes"})
	answer(w, http.StatusOK, "forgotten: "+sender)
}

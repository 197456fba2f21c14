package console

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"sluice/console/internal/web"
	"sluice/filter/reports/origin"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/tracking"
)

// A messageState is a message in one of the states that its view tells apart.
type messageState struct {
	name   string
	id     string // in the history; "": it is not there
	shelf  string // the path of the list that has an entry for Ann; "": none has
	stored string // the id of that entry
}

// listViews returns the paths at which a reader can open the message, by the name of the place.
func (s messageState) listViews(isStaff bool) map[string]string {
	paths := map[string]string{}
	if s.id != "" {
		paths["page"] = "/mail/" + s.id
	}
	if s.stored != "" {
		paths["stored"] = s.shelf + "/" + s.stored + "?rcpt=" + ann
	}
	if isStaff && s.id != "" {
		paths["pane"] = "/mail?open=" + s.id
	}
	if isStaff && s.shelf == "/quarantine" {
		paths["quarantine-pane"] = "/quarantine?open=" + url.QueryEscape(s.stored+" "+ann)
	}
	return paths
}

func findState(all []messageState, name string) messageState {
	return all[slices.IndexFunc(all, func(s messageState) bool { return s.name == name })]
}

// A stateMaker fills a world with a message in each state. Each has its own sender.
type stateMaker struct {
	*stocked
	all []messageState
}

// arrive adds an authenticated message for Ann to the history.
func (m *stateMaker) arrive(name, verdict string, changes ...func(*tracking.Outcome)) *tracking.Outcome {
	n := len(m.all)
	o := outcome(time.Hour, fmt.Sprintf("4F4HGT0NS%04d.1", n), verdict, "info@"+name+".test", ann)
	o.Author, o.Proof, o.Subject, o.Content = o.From, policy.Proven, "A message that is "+name, uint32(n+1)
	o.Auth = tracking.Auth{SPF: "pass", DKIM: "pass", DMARC: "pass", DKIMDomain: name + ".test"}
	for _, change := range changes {
		change(o)
	}
	m.ring.Add(o)
	m.all = append(m.all, messageState{name: name, id: o.ID})
	return o
}

// store adds a message to the history, and to the vault for each recipient for whom it is quarantined.
func (m *stateMaker) store(name string, changes ...func(*tracking.Outcome)) *messageState {
	o := m.arrive(name, "quarantined", append([]func(*tracking.Outcome){scoreFor(policy.Quarantine, 11)}, changes...)...)
	s := &m.all[len(m.all)-1]
	for _, to := range slices.Backward(o.To) { // Ann is the first
		if to.Weight.Action != policy.Quarantine {
			continue
		}
		s.shelf, s.stored = "/quarantine", m.put(vault.Held, to.Address, o.Subject, func(c *vault.Card) {
			c.Envelope.From, c.From, c.Author, c.List, c.Tracking = o.From, o.Author, o.Author, o.List, o.ID
			c.Rule, c.Score, c.ByRule = o.Rule, o.Score, to.Weight.Least == policy.Quarantine
			if to.Rule != "" {
				c.Rule = to.Rule
			}
			for _, f := range o.Findings {
				c.Findings = append(c.Findings, putOnCard(f))
			}
		})
	}
	return s
}

// holdAtSender adds a message that waits on its sender's server, or that a route has sent to a quarantine mailbox.
func (m *stateMaker) holdAtSender(name, verdict string, changes ...func(*tracking.Outcome)) *messageState {
	m.arrive(name, verdict, scoreFor(policy.Quarantine, 11), func(o *tracking.Outcome) {
		for _, change := range changes {
			change(o)
		}
		o.Hold, o.HeaderFrom = policy.HoldKey(o.From, o.Subject), "Partner Ltd <"+o.From+">"
		if verdict == "held" {
			o.Code = 451
		}
	})
	s := &m.all[len(m.all)-1]
	s.shelf, s.stored = "/quarantine", m.heldID("is "+name, ann)
	return s
}

// scoreFor gives a message some points, which lead to an action.
func scoreFor(a policy.Action, score float64) func(*tracking.Outcome) {
	return func(o *tracking.Outcome) {
		o.Rule, o.Score, o.Threshold, o.To[0].Score, o.To[0].Weight.Action = "learned.score", score, score-0.5, score, a
		o.Findings = []tracking.Finding{{Rule: "learned.score", Score: score - 1.2}, {Rule: "headers.html_only", Score: 1.2}}
		if o.Verdict == "rejected" {
			o.Code, o.Enhanced = 550, "5.7.1"
		}
	}
}

// stopByRule lets a rule decide, whatever the score.
func stopByRule(a policy.Action, rule string) func(*tracking.Outcome) {
	return func(o *tracking.Outcome) {
		scoreFor(a, 0)(o)
		o.Rule, o.Threshold, o.To[0].Weight.Least, o.Findings = rule, 0, a, []tracking.Finding{{Rule: rule, File: "invoice.js"}}
	}
}

func imitateBrand(o *tracking.Outcome) {
	o.Proof, o.Auth = policy.Unproven, tracking.Auth{SPF: "softfail", DKIM: "none", DMARC: "none"}
	o.Findings = []tracking.Finding{
		{Rule: "headers.from_brand", Score: 3.5}, {Rule: "learned.score", Score: 3}, {Rule: "links.lone", Score: 2},
		{Rule: "headers.html_only", Score: 1.2}, {Rule: "links.mismatch", Score: 0.8}, {Rule: "headers.no_date", Score: 0.5},
	}
}

func addTag(o *tracking.Outcome) {
	scoreFor(policy.Tag, 6.5)(o)
	o.Tagged = true
}

// addRecipient adds one who fares like Ann, unless change says otherwise.
func addRecipient(address string, change func(*tracking.Recipient)) func(*tracking.Outcome) {
	return func(o *tracking.Outcome) {
		o.To = append(o.To, o.To[0])
		o.To[len(o.To)-1].Address = address
		change(&o.To[len(o.To)-1])
	}
}

// fillStates returns a world that has a message in each state.
func fillStates(t *testing.T) (*stocked, []messageState) {
	m := &stateMaker{stocked: newStocked(t)}
	m.keepReports()
	m.addPassed()
	m.addRejected()
	m.addQuarantined()
	m.addDecided()
	m.fillOutgoing()
	m.all = append(m.all,
		messageState{name: "outgoing", id: partlySent},
		messageState{name: "copy", shelf: "/copies", stored: m.put(vault.Copy, ann, "A copy")},
		messageState{name: "waiting", shelf: "/waiting", stored: m.put(vault.Waiting, ann, "It waits")},
		messageState{name: "forgotten", shelf: "/quarantine", stored: m.put(vault.Held, ann, "Only the vault knows it")})
	return m.stocked, m.all
}

func (m *stateMaker) addPassed() {
	deferIt := func(o *tracking.Outcome) { o.Code = 451 }
	m.arrive("delivered", "delivered")
	m.arrive("tagged", "delivered", addTag)
	m.arrive("shadow", "delivered", scoreFor(policy.Reject, 16))
	m.arrive("shadow-phishing", "delivered", scoreFor(policy.Reject, 11), imitateBrand)
	m.arrive("shadow-virus", "delivered", stopByRule(policy.Reject, lateVirus))
	unknown := addRecipient("gone@school.test", func(to *tracking.Recipient) {
		*to = tracking.Recipient{Address: to.Address, Code: 550, Verdict: "refused_by_server"}
	})
	m.arrive("partly-unknown", "delivered", unknown)
	m.arrive("partly-arrived-phishing", "delivered", addTag, imitateBrand, unknown)
	m.arrive("spooled", "spooled")
	m.arrive("deferred", "greylisted", deferIt)
	first := m.arrive("retried", "greylisted", deferIt)
	m.attempt(first.From, first.Content, "delivered", nil, ann)
	ofCustomer := m.arrive("customer", "delivered", addTag)
	m.site.reports.IsKnown = func(string, string, time.Duration) bool { return false }
	m.site.reports.FindOrigins = func(context.Context, []string, int) map[string]origin.Origin {
		return map[string]origin.Origin{ofCustomer.ID: {Name: "(thief.test) @sign.test", Author: "(thief.test) a@sign.test"}}
	}
}

func (m *stateMaker) addRejected() {
	m.arrive("rejected", "rejected", scoreFor(policy.Reject, 16))
	m.arrive("unproven", "rejected", scoreFor(policy.Reject, 11), imitateBrand)
	m.arrive("virus", "rejected", stopByRule(policy.Reject, lateVirus))
	m.arrive("unscannable", "rejected", stopByRule(policy.Reject, "antivirus.unscannable"))
	m.arrive("banned-file", "rejected", stopByRule(policy.Reject, web.FileTypeRule))
	m.arrive("campaign", "rejected", stopByRule(policy.Reject, "fuzzy.campaign"), func(o *tracking.Outcome) {
		o.Findings = []tracking.Finding{{Module: "fuzzy", Rule: "fuzzy.campaign", Detail: fingerprint.ID(6).String()}}
	})
}

func (m *stateMaker) addQuarantined() {
	m.store("quarantined")
	m.store("phishing", imitateBrand)
	m.store("scanner", stopByRule(policy.Quarantine, "antivirus.heuristic"))
	m.store("macros", stopByRule(policy.Quarantine, "office.macro"))
	m.store("post", func(o *tracking.Outcome) { o.List = "talk@lists.test" })
	m.store("several", addRecipient("tom@school.test", func(to *tracking.Recipient) {
		to.Verdict, to.Weight.Action = "delivered", policy.Deliver
	}))
	m.store("mixed", addRecipient("tom@school.test", func(to *tracking.Recipient) { to.Rule, to.Weight.Least = lateVirus, policy.Quarantine }),
		addRecipient("head@school.test", func(to *tracking.Recipient) { to.Verdict, to.Weight.Action = "delivered", policy.Deliver }),
		addRecipient("lab@school.test", func(to *tracking.Recipient) { to.Verdict, to.Weight.Action, to.Code = "rejected", policy.Reject, 550 }))
	m.store("large", func(o *tracking.Outcome) {
		o.Subject = strings.Repeat("A long subject ", 20)
		for n := range 49 {
			addRecipient(fmt.Sprintf("pupil.%d@school.test", n), func(*tracking.Recipient) {})(o)
		}
	})
	m.holdAtSender("at-sender", "held")
	m.holdAtSender("in-mailbox", "quarantined")
	m.holdAtSender("elsewhere-phishing", "quarantined", imitateBrand)
}

func (m *stateMaker) addDecided() {
	it := m.as("user", "it@school.test")
	it.press("/mail", "as", "spam", "id", m.arrive("judged", "delivered").ID)
	it.press("/mail", "as", "spam", "id", m.store("judged-phishing", imitateBrand).id)
	it.press("/quarantine", "do", "release", "id", m.store("released").stored+" "+ann)
	it.press("/quarantine", "do", "release", "id", m.holdAtSender("on-its-way", "held").stored+" "+ann)
	it.press("/quarantine", "do", "delete", "id", m.store("deleted").stored+" "+ann)
	m.all[len(m.all)-1].shelf, m.all[len(m.all)-1].stored = "", ""
}

// findView returns the element of a page that has the view of a message.
func findView(t *testing.T, page string) (view *html.Node) {
	t.Helper()
	root, err := html.Parse(strings.NewReader(page))
	if err != nil {
		t.Fatal(err)
	}
	for n := range root.Descendants() {
		if id, _ := readAttribute(n, "id"); id == "main" || id == "panel" {
			view = n
		}
	}
	return view
}

func readAttribute(n *html.Node, name string) (value string, isThere bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

// readText returns the words of an element, without the key of a button.
func readText(n *html.Node) string {
	var words []string
	for part := range n.Descendants() {
		if part.Type == html.TextNode && part.Parent.Data != "kbd" {
			words = append(words, strings.Fields(part.Data)...)
		}
	}
	return strings.Join(words, " ")
}

package console

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"math/rand/v2"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/test/smtptest"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// A blockingSite is a judgingSite with two tenants, a second domain, a group, aliases, and entries made by command.
type blockingSite struct {
	*judgingSite
	commanded map[string][]string
}

func newBlockingSite(t *testing.T) *blockingSite {
	w := newWorld(t)
	w.site.tenants[2].Domains = []string{"school.test", "annex.test"}
	aliases := map[string]string{"info@school.test": "ann@school.test", "far@school.test": "eve@annex.test", "nurse@school.test": "dr@clinic.test"}
	w.site.aliases, w.site.files["tenant:school"] = aliases, backend.Values{Aliases: aliases, Admins: []string{"it@school.test"}, Helpdesk: []string{"help@school.test"}}
	s := &blockingSite{&judgingSite{Site: w.Site, w: w}, map[string][]string{}}
	s.file.Routes = []policy.Route{
		{Name: "school", Tenant: "school", Domains: []string{"school.test"}, MX: true}, {Name: "annex", Tenant: "school", Domains: []string{"annex.test"}, MX: true},
		{Name: "clinic", Tenant: "clinic", Domains: []string{"clinic.test"}, MX: true},
	}
	s.file.Tenants = []policy.Tenant{{Name: "school", Aliases: aliases, Mailboxes: map[string]policy.Level{}, DomainLevels: map[string]policy.Level{}}}
	s.file.Tenants[0].Groups = []policy.Group{{Name: "office", Members: []string{"tom@school.test", "eve@annex.test"}}}
	s.file.Live = &policy.LiveLists{}
	w.setSite(s)
	s.Adviser() // the Book learns of the tenants
	return s
}

func (s *blockingSite) GroupNames(string) []string { return []string{"office"} }

func (s *blockingSite) Adviser() remedy.Adviser {
	s.file.Live.Set(listOf(s.commanded[settings.Allow]...), listOf(s.commanded[settings.Block]...))
	a := s.judgingSite.Adviser()
	a.Commanded = func(list string) []string { return s.commanded[list] }
	return a
}

func listOf(entries ...string) *policy.List {
	l := &policy.List{}
	for _, e := range entries {
		if err := l.Add(e); err != nil {
			panic(err)
		}
	}
	return l
}

// receive records a delivered message.
func (s *blockingSite) receive(m incoming, to ...string) *tracking.Outcome {
	s.sent++
	o := outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0Y70.%d", s.sent), "delivered", m.path, to...)
	o.Author, o.Proof, o.Peer = m.author, m.proof, netip.MustParseAddr(m.peer)
	s.w.ring.Add(o)
	return o
}

// rejects reports whether policy rejects another message like o.
func (s *blockingSite) rejects(o *tracking.Outcome, address string) bool {
	p, from := s.Adviser().Policy, o.Origin()
	to, _ := policy.ParseMailbox(address)
	c := policy.Case{Route: p.Route(p.Person(to).Domain), Scope: p.Scope(to), Sender: from.Sender, Peer: from.Peer, Author: from.Author, Personal: p.Personal(to, from)}
	return p.Decide(&c).Action == policy.Reject
}

var (
	namedOnPage = regexp.MustCompile(`<li><b><bdi>(.*?)</bdi></b>: (.*)</li>`)
	overruling  = regexp.MustCompile(`<button name="overrule" value="([^"]*)"`)
	kim         = incoming{path: "kim@supplier.test", author: "kim@supplier.test", peer: "198.51.100.24", proof: policy.Proven}
)

// overrule presses the button that removes allow entries.
func (v *visitor) overrule(path, page string) string {
	v.w.t.Helper()
	button := overruling.FindStringSubmatch(page)
	if button == nil {
		v.w.t.Fatalf("no button removes allow entries: %s", page)
	}
	return text(v.press(path, "overrule", html.UnescapeString(button[1])))
}

// fillAtRandom gives all levels some entries and settings that are about one sender.
func (s *blockingSite) fillAtRandom(random *rand.Rand) {
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	entry := func() string {
		return pick("kim@mail.supplier.test", "kim@mail.supplier.test 198.51.100.0/24", "kim@mail.supplier.test 192.0.2.0/24", "mail.supplier.test", ".supplier.test",
			"mail.supplier.test 198.51.100.24", "mailer.test", "198.51.100.0/24", "198.51.0.0/16", "other.test")
	}
	school := &s.file.Tenants[0]
	for range random.IntN(7) {
		list := pick(settings.Allow, settings.Allow, settings.Block)
		inFile := policy.Level{Allow: listOf(entry()), Block: listOf(pick(entry(), "other.test", "other.test"))}
		switch random.IntN(12) {
		case 0:
			school.Mailboxes["bea@school.test"] = inFile
		case 1:
			school.DomainLevels["annex.test"] = inFile
		case 2:
			school.Groups[0].Level = inFile
		case 3:
			school.Allow = inFile.Allow
		case 4:
			s.commanded[list] = append(s.commanded[list], entry())
		default:
			s.set(pick("ann@school.test", "tom@school.test", "eve@annex.test", "dr@clinic.test", "group:school/office", "school.test", "tenant:school", policy.Everybody), list, entry(), "yes")
		}
	}
	switch random.IntN(25) {
	case 0:
		s.file.Shadow = true
	case 1:
		s.file.Routes[1].Shadow = true
	case 2:
		school.Groups[0].Level.Shadow = true
	case 3:
		school.Mailboxes["bea@school.test"] = policy.Level{Rules: map[string]policy.RuleSetting{policy.RuleBlock: {Action: new(policy.Tag)}}}
	}
}

func TestEveryBlockStopsTheNextMessageForAllWhomThePageDoesNotName(t *testing.T) {
	smtptest.Unraced(t, "300 consoles, whose pages other tests open with the detector")
	seeds := uint64(300)
	if testing.Short() {
		seeds = 30
	}
	everybody := []string{"ann@school.test", "info@school.test", "tom@school.test", "bea@school.test", "far@school.test", "nurse@school.test", "eve@annex.test", "max@annex.test", "dr@clinic.test"}
	named, stopped := 0, 0
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			pick := func(all ...string) string { return all[random.IntN(len(all))] }
			s := newBlockingSite(t)
			s.fillAtRandom(random)
			m := incoming{path: pick("kim@mail.supplier.test", "b-17@mailer.test"), author: "kim@mail.supplier.test", peer: "198.51.100.24", proof: policy.Proof(random.IntN(2))}
			o, operator := s.receive(m, "ann@school.test"), s.w.as("operator", "")
			var owner, page string
			if reach := pick("", "tenant", "all", "typed", "typed"); reach == "typed" {
				owner = pick("ann@school.test", "group:school/office", "school.test", "tenant:school", policy.Everybody)
				entry := pick(m.author, "mail.supplier.test", ".supplier.test", "198.51.100.0/24", "mail.supplier.test 198.51.0.0/16")
				if m.path != m.author && !strings.HasPrefix(entry, m.author) { // only a search for the sender shows its mailing service
					o = s.receive(incoming{path: m.author, author: m.author, peer: m.peer, proof: m.proof}, "ann@school.test")
				}
				page = text(operator.press(web.OwnerPath("/lists", owner), "to", "block", "entries", entry))
			} else {
				owner = map[string]string{"": "ann@school.test", "tenant": "tenant:school", "all": policy.Everybody}[reach]
				page = text(operator.press(pick("/mail", "/mail/"+o.ID), "id", o.ID, "list", "block", "reach", reach))
			}
			check := func(page string) {
				p := s.Adviser().Policy
				var names []string
				for _, line := range namedOnPage.FindAllStringSubmatch(page, -1) {
					names = append(names, line[1])
				}
				if isTight := strings.Contains(page, "is on the block list"); isTight != (len(names) == 0) {
					t.Fatalf("the page names %v: %s", names, page)
				}
				for _, address := range everybody {
					to, _ := policy.ParseMailbox(address)
					levels := append(p.LevelsOf(string(p.Person(to).AppendAddress(nil))), address)
					isNamed := slices.ContainsFunc(levels, func(level string) bool {
						return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, s.w.core.Setup.NameOwner(level)) })
					})
					switch {
					case !slices.Contains(levels, owner) && !slices.Contains(policy.Levels(address, p.TenantOf(to.Domain)), owner):
					case isNamed:
						named++
					case s.rejects(o, address):
						stopped++
					default:
						t.Errorf("after a block for %s, %s still gets %+v; the page names %v; the lists: %v", owner, address, m, names, s.w.book.all())
					}
				}
			}
			if check(page); overruling.MatchString(page) {
				page = operator.overrule(web.OwnerPath("/lists", owner), page)
				if check(page); overruling.MatchString(page) {
					t.Errorf("the button has left entries: %s", page)
				}
			}
		})
	}
	if named < int(seeds)/2 || stopped < 2*int(seeds) {
		t.Errorf("only %d recipients were named, and %d stopped", named, stopped)
	}
}

func TestBlockNamesAllowEntriesAndOneButtonRemovesThem(t *testing.T) {
	s := newBlockingSite(t)
	s.file.Tenants[0].Mailboxes["bea@school.test"] = policy.Level{Allow: listOf("supplier.test")}
	for owner, entry := range map[string]string{"ann@school.test": kim.author, "dr@clinic.test": kim.author, "annex.test": "192.0.2.0/24", "tom@school.test": "bo@supplier.test"} {
		s.set(owner, settings.Allow, entry, "yes")
	}
	o, admin := s.receive(kim, "tom@school.test"), s.w.as("user", "it@school.test")
	page := text(admin.press("/mail", "id", o.ID, "reach", "tenant"))
	wantTexts(t, page, []string{
		"Saved for Northfield School</b> Mail from kim@supplier.test is blocked, but can still arrive.", "ann@school.test</bdi></b>: The allow entry <bdi>kim@supplier.test</bdi> wins.",
		"<bdi>supplier.test</bdi> wins. <small>from the configuration file", "192.0.2.0/24</bdi> wins. This concerns only", "nurse@school.test</bdi></b>: It is an alias", "Remove 1 allow entry<",
	}, "is on the block list", "clinic", "bo@supplier.test", "far@school.test", "is not authenticated")

	s.w.book.fails = settings.ErrNotSaved
	wantTexts(t, admin.overrule("/mail", page), nil, "is removed")
	s.w.book.fails = nil
	wantTexts(t, s.w.as("user", "help@school.test").overrule("/mail", page), nil, "is removed", "bea@school.test")
	wantTexts(t, s.w.as("user", "it@clinic.test").overrule("/mail", page), nil, "is removed", "bea@school.test")
	if s.rejects(o, "ann@school.test") {
		t.Fatal("Ann's entry is gone too early")
	}
	wantTexts(t, admin.overrule("/mail", page), []string{"1 allow entry is removed.", "bea@school.test", "Undo under Changes"}, "ann@school.test</bdi></b>", `name="overrule"`)
	if !s.rejects(o, "ann@school.test") || !s.rejects(o, "postman@annex.test") || s.rejects(o, "x@clinic.test") || len(s.w.book.Of("annex.test", settings.Allow)) != 1 {
		t.Errorf("after the button: %v", s.w.book.all())
	}
	admin.press("/changes", "time", s.w.book.Changes(settings.Filter{})[0].Time.Format(time.RFC3339Nano))
	if s.rejects(o, "ann@school.test") {
		t.Error("Changes has not brought Ann's entry back")
	}
	wantTexts(t, text(s.w.as("operator", "").get("/lists/tenant:")), []string{"kim@supplier.test", "Northfield School</a>"})
	admin.press("/lists/tenant:school", "remove_block", kim.author)
	wantTexts(t, admin.overrule("/mail", page), []string{"no longer blocked"})
	wantTexts(t, text(admin.press("/mail", "overrule", "[{")), []string{"This form cannot be read"})
}

func TestReachOfABlock(t *testing.T) {
	for _, c := range []struct {
		who, request, owner string
		isNarrowed          bool
	}{
		{"ops@school.test", `"reach": "all"`, policy.Everybody, false},
		{"ops@school.test", `"reach": "tenant"`, "tenant:school", false},
		{"it@school.test", `"reach": "all"`, "tenant:school", true},
		{"it@school.test", `"domain": true`, "school.test", false},
		{"help@school.test", `"reach": "tenant"`, "ann@school.test", true},
		{"ann@school.test", `"reach": "all"`, "ann@school.test", true},
		{"it@school.test", `"reach": "world"`, "", false},
		{"it@school.test", `"reach": "tenant", "domain": true`, "", false},
	} {
		s := newBlockingSite(t)
		s.set("tom@school.test", settings.Allow, kim.author, "yes")
		r := s.w.as("user", c.who).send("POST", "/mail/review", `{"do": "block", "ids": ["`+s.receive(kim, "ann@school.test").ID+`"], `+c.request+`}`)
		answer := text(r)
		if c.owner == "" {
			if r.Code != 400 || len(s.w.book.all()) != 1 {
				t.Errorf("%+v: %s", c, answer)
			}
			continue
		}
		describedBy(t)(question{method: "POST", path: "/mail/review"}, "200", answer)
		if len(s.w.book.Of(c.owner, settings.Block)) != 1 || len(s.w.book.all()) != 2 || strings.Contains(answer, `"narrowed":true`) != c.isNarrowed ||
			strings.Contains(answer, "tom@school.test") == web.IsMailbox(c.owner) {
			t.Errorf("%+v: %s", c, answer)
		}
	}
}

func TestBlockTakesBackAnAllowEntryWithANetwork(t *testing.T) {
	s := newBlockingSite(t)
	const bound = "kim@supplier.test 198.51.100.0/24"
	s.set("ann@school.test", settings.Allow, bound, "yes")
	o, ann := s.receive(kim, "ann@school.test"), s.w.as("user", "ann@school.test")
	// Typed, the two entries mean "only from this network".
	wantTexts(t, text(ann.press("/lists/ann@school.test", "to", "block", "entries", kim.author)), []string{"can still arrive", bound + "</bdi> wins", "Remove 1 allow entry"})
	wantTexts(t, text(ann.press("/mail/"+o.ID, "list", "block")), []string{"is on the block list. That applies to ann@school.test. 1 allow entry is removed."})
	if !s.rejects(o, "ann@school.test") {
		t.Error("the entry with a network still wins")
	}
}

func TestEveryViewOfAMessageBlocksAndWarnsOfForgery(t *testing.T) {
	w := newWorld(t)
	const warning = "a block also rejects its real owner’s mail"
	admin := w.as("user", "it@school.test")
	for i, c := range []struct {
		proof          policy.Proof
		want, unwanted []string
	}{
		{policy.Proven, []string{">Block this sender<", `value="tenant"> For everybody at Northfield School`}, []string{warning, "For all tenants"}},
		{policy.Unproven, []string{">Block this sender<", warning}, nil},
		{policy.Forged, []string{"a block would hit its real owner"}, []string{">Block this sender<"}},
	} {
		o := hold(outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0Y70.%d", i+1), "held", fmt.Sprintf("kim@bank%d.test", i), "ann@school.test"), "Kim", "Invoice", "learned.score", 11)
		o.Author, o.Proof = o.From, c.proof
		w.ring.Add(o)
		for _, path := range []string{"/mail?open=" + o.ID, "/mail/" + o.ID, "/quarantine?open=" + o.Hold + "+ann@school.test", "/quarantine/" + o.Hold + "?rcpt=ann@school.test"} {
			wantTexts(t, text(admin.get(path)), c.want, c.unwanted...)
		}
		wantTexts(t, text(admin.get("/mail/"+o.ID)), []string{`name="do" value="release"`, `name="do" value="delete"`})
		page := text(w.as("user", "ann@school.test").press("/quarantine", "do", "block", "id", o.Hold+" ann@school.test"))
		if strings.Contains(page, "a block also refuses its real owner’s mail") != (c.proof == policy.Unproven) || strings.Contains(page, "is on the block list") == (c.proof == policy.Forged) {
			t.Errorf("proof %d: %s", c.proof, page)
		}
	}
}

// In real time, a busy machine would reach the search's limit.
func TestNoteOfABlockIsBounded(t *testing.T) { smtptest.Bubble(t, testNoteOfABlockIsBounded) }

func testNoteOfABlockIsBounded(t *testing.T) {
	s := newBlockingSite(t)
	var allowed []settings.Change
	for i := range remedy.MostGaps + 5 {
		allowed = append(allowed, settings.Change{Owner: fmt.Sprintf("u%d@annex.test", i), Kind: settings.Allow, Name: kim.author, Value: "yes"})
	}
	if err := s.w.book.Put(t.Context(), settings.Author{Name: "it"}, allowed...); err != nil {
		t.Fatal(err)
	}
	admin := s.w.as("user", "it@school.test")
	var answer struct {
		After web.AfterBlock `json:"after_block"`
	}
	if err := json.Unmarshal(admin.send("POST", "/lists/annex.test", `{"add": {"block": ["Kim@supplier.test"]}}`).Body.Bytes(), &answer); err != nil || len(answer.After.StillGets) != remedy.MostGaps || answer.After.More != 5 {
		t.Errorf("%d and %d more: %v", len(answer.After.StillGets), answer.After.More, err)
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if gaps := s.Adviser().FindGaps(ended, []remedy.Block{{Owner: "annex.test", Entry: kim.author}}, func(string) bool { return true }, nil); !gaps.Incomplete {
		t.Error("a search that was cut short does not say so")
	}
	page := text(admin.press("/lists/annex.test", "to", "block", "entries", kim.author))
	if n := len(namedOnPage.FindAllString(page, -1)); n != 10 || !strings.Contains(page, "Not shown: 995") {
		t.Errorf("the page names %d: %s", n, page)
	}
	page = admin.overrule("/lists/annex.test", page)
	wantTexts(t, admin.overrule("/lists/annex.test", page), []string{"5 allow entries are removed. kim@supplier.test is on the block list."})
}

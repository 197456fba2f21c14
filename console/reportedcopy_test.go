package console

import (
	"context"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/mail"
	"sluice/quarantine"
)

const reportWarning = "Staff have reported such mail as spam."

// A reportingSite knows the mail of stocked.lure as a copy of what staff have reported.
type reportingSite struct {
	isReported bool
	onlyAlone  bool // lists cannot know, as without a fingerprint
	looks      int
}

func (s *reportingSite) HasStaffReports(string) bool { return s.isReported }

func (s *reportingSite) FindReportedCopies(_ context.Context, all []quarantine.QuarantinedMail, _ int) (isCopy []bool) {
	s.looks++
	for _, one := range all {
		isCopy = append(isCopy, one.Mail == "4F4HGT0NQ0Y9L.1" && (len(all) == 1 || !s.onlyAlone))
	}
	return isCopy
}

// holdCopy quarantines a message that nobody has reported yet, and another one.
func holdCopy(t *testing.T, where string) (w *stocked, site *reportingSite, id string) {
	w = newStocked(t)
	c := w.desk.Config
	site = &reportingSite{}
	c.Copies = site
	*w.desk = *quarantine.New(c)
	w.lure(where, "fuzzy.link", false)
	w.ring.Add(hold(outcome(2*time.Hour, "4F4HGT0NQ0Y8L.1", "held", "bo@club.test", ann), "Club", "Minutes", "learned.score", 11))
	return w, site, w.heldID("reward", ann)
}

func (w *stocked) countReleases() int { return len(w.book.Of(ann, settings.Release)) }

func TestReportedCopyWarnsEverywhere(t *testing.T) {
	for _, where := range []string{quarantine.AtSender, quarantine.InVault} {
		w, site, id := holdCopy(t, where)
		user, staff := w.as("user", ann), w.as("user", "it@school.test")
		if user.get("/quarantine"); site.looks > 0 {
			t.Errorf("%s: %d looks without a report", where, site.looks)
		}
		site.isReported = true
		held := decode[mail.HeldPage](t, user.send("GET", "/quarantine", "")).Held
		if site.looks != 1 || len(held) != 2 || held[0].Phishing == held[1].Phishing {
			t.Errorf("%s: after %d looks: %+v", where, site.looks, held)
		}
		other := w.link("Minutes")
		for _, part := range w.lastDigest() {
			wantTexts(t, html.UnescapeString(part), []string{reportWarning})
		}
		pages := map[string]*visitor{
			"/quarantine": user, "/quarantine/" + id: user, w.link("Your reward"): w.stranger(), other: w.stranger(), "/quarantine?open=" + id + "+" + ann: staff,
		}
		for path, v := range pages {
			wantTexts(t, text(v.get(path)), []string{reportWarning, "This may be phishing."})
		}
		for _, v := range []*visitor{user, staff} {
			if found := warnedField.FindAllStringSubmatch(text(v.get("/quarantine")), -1); len(found) != 1 || found[0][1] != id {
				t.Errorf("%s: the list says that it has warned of %q", where, found)
			}
		}
		site.isReported = false
		for path, v := range pages {
			wantTexts(t, text(v.get(path)), []string{"Your reward"}, reportWarning)
		}
	}
}

var warnedField = regexp.MustCompile(`name="warned" value="([^"]+)"`)

// A page that is older than the report has no field warned, and neither has a list that cannot know.
func TestReportedCopyIsDeliveredOnlyAfterTheWarning(t *testing.T) {
	for name, deliver := range map[string]func(w *stocked, id, link string) (shown string, anyway func()){
		"ticked": func(w *stocked, id, _ string) (string, func()) {
			user := w.as("user", ann)
			page := text(user.press("/quarantine", "do", "release", "id", id+" "+ann))
			return page, func() { user.press("/quarantine", "do", "release", "id", id+" "+ann, "warned", id) }
		},
		"ticked by staff in Mail": func(w *stocked, _, _ string) (string, func()) {
			staff := w.as("user", "it@school.test")
			staff.press("/mail", "do", "release", "id", "4F4HGT0NQ0Y9L.1")
			page := text(staff.get("/mail?open=4F4HGT0NQ0Y9L.1"))
			return page, func() {
				staff.press("/mail", "do", "release", "id", "4F4HGT0NQ0Y9L.1", "warned", warnedField.FindStringSubmatch(page)[1])
			}
		},
		"on its page": func(w *stocked, id, _ string) (string, func()) {
			user := w.as("user", ann)
			page := text(user.get(user.press("/quarantine/"+id+"/release", "rcpt", ann).Header().Get("Location")))
			return page, func() {
				user.press(regexp.MustCompile(`action="([^"]+/release[^"]*)"`).FindStringSubmatch(page)[1], "rcpt", ann)
			}
		},
		"below another message of its digest": func(w *stocked, id, link string) (string, func()) {
			page := text(w.stranger().press(link, "id", id))
			return page, func() { w.stranger().press(link, "id", id, "warned", warnedField.FindStringSubmatch(page)[1]) }
		},
	} {
		for _, where := range []string{quarantine.AtSender, quarantine.InVault} {
			w, site, id := holdCopy(t, where)
			link := w.link("Minutes")
			link = quarantine.Deliver.Path(link[strings.LastIndexByte(link, '/')+1:])
			site.isReported, site.onlyAlone = true, true
			shown, anyway := deliver(w, id, link)
			if !strings.Contains(shown, reportWarning) || w.countReleases() > 0 {
				t.Errorf("%s, %s: %d released, and the page is %s", name, where, w.countReleases(), shown)
			}
			if anyway(); w.countReleases() != 1 {
				t.Errorf("%s, %s: it cannot be delivered after the warning", name, where)
			}
		}
	}
}

func TestProgramsReleaseReportedCopies(t *testing.T) {
	w, site, id := holdCopy(t, quarantine.InVault)
	site.isReported = true
	if r := w.as("user", ann).send("POST", "/quarantine/"+id+"/release", "{}"); r.Code != http.StatusOK || len(w.got) != 1 {
		t.Errorf("%d %s", r.Code, text(r))
	}
}

func TestOlderAllowLinkWarnsOfAReportedCopy(t *testing.T) {
	w, site, _ := holdCopy(t, quarantine.AtSender)
	link := w.link("Your reward")
	site.isReported = true
	page := text(w.stranger().press(quarantine.Allow.Path(link[strings.LastIndexByte(link, '/')+1:])))
	if wantTexts(t, page, []string{reportWarning}); len(w.book.Of(ann, settings.Allow)) > 0 {
		t.Error("its sender is allowed, which releases it")
	}
}

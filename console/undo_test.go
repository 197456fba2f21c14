package console

import (
	"fmt"
	"html"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

var (
	undoOfNote = regexp.MustCompile(`(?:name="id" value="([^"]+)">\s*<input type="hidden" )?name="undo" value="([^"]+)"`)
	undoOfRow  = regexp.MustCompile(`name="time" value="([^"]+)"`)
)

// undo presses the Undo of a note or of a digest's page.
func (v *visitor) undo(path, page string) *httptest.ResponseRecorder {
	v.w.t.Helper()
	form := undoOfNote.FindStringSubmatch(page)
	if form == nil {
		v.w.t.Fatalf("no Undo:\n%s", page)
	}
	return v.press(path, "id", form[1], "undo", form[2])
}

// undoLatest presses the first Undo under Changes.
func (v *visitor) undoLatest() *httptest.ResponseRecorder {
	v.w.t.Helper()
	page := text(v.get("/changes"))
	form := undoOfRow.FindStringSubmatch(page)
	if form == nil {
		v.w.t.Fatalf("no Undo:\n%s", page)
	}
	return v.press("/changes", "time", html.UnescapeString(form[1]))
}

// inForce returns all lists and settings.
func (w *world) inForce() (all []string) {
	for _, kind := range slices.DeleteFunc(settings.Kinds(), web.IsFinal) {
		for r := range w.book.All(kind) {
			all = append(all, fmt.Sprint(r.Change))
		}
	}
	slices.Sort(all)
	return all
}

func (w *world) wantInForce(want []string) {
	w.t.Helper()
	if got := w.inForce(); !slices.Equal(got, want) {
		w.t.Fatalf("in force are\n%q, want\n%q", got, want)
	}
}

// save makes changes past the gate, and returns their time for Undo.
func (w *world) save(who string, changes ...settings.Change) string {
	w.t.Helper()
	if err := w.book.Book.Put(w.t.Context(), settings.Author{Name: who}, changes...); err != nil {
		w.t.Fatal(err)
	}
	return w.book.all()[0].Time.Format(time.RFC3339Nano)
}

func listed(owner, kind, name string) settings.Change {
	return settings.Change{Owner: owner, Kind: kind, Name: name, Value: "yes"}
}

// hideBlocked tells the quarantine of the mailboxes' blocks.
func (w *world) hideBlocked() {
	w.site.isBlocked = func(mailbox, sender string) bool {
		_, is := w.book.Get(mailbox, settings.Block, sender)
		return is
	}
}

func countRows(page string) int {
	_, rows, _ := strings.Cut(page, `<ul class="mail more">`)
	rows, _, _ = strings.Cut(rows, "</main>")
	return strings.Count(rows, "<li>")
}

// makeRandomForm returns the path and the fields of a form that changes lists or settings.
func makeRandomForm(random *rand.Rand) (path string, fields []string) {
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	sender := func() string { return pick("a@x.test", "b@x.test", "x.test", "y.test") }
	owner := pick(ann, "tom@school.test", "info@school.test", "school.test", "tenant:school")
	switch low := 1 + random.IntN(3); random.IntN(9) {
	case 0, 1:
		return "/lists/" + owner, []string{"to", pick("allow", "block"), "entries", sender() + "\n" + sender()}
	case 2:
		return "/lists/" + owner, []string{pick("remove_allow", "remove_block"), sender()}
	case 3:
		return "/lists/" + owner, []string{"banned", "words", pick("add", "remove"), pick("casino", "lottery") + "\n" + pick("gift cards", "casino")}
	case 4:
		return "/settings/" + owner + "?section=spam", []string{"tag", fmt.Sprint(low), "quarantine", fmt.Sprint(low + 3), "reject", pick("7", "8", "")}
	case 5:
		if name := pick("thresholds", "digest", "language"); name != "thresholds" {
			return "/settings/" + owner + "?section=digest", []string{"reset", name}
		}
		return "/settings/" + owner + "?section=spam", []string{"reset", "tag", "reset", "quarantine", "reset", "reject"}
	case 6:
		return "/settings/" + owner + "?section=digest", []string{"digest", pick("08:00", "14:00")}
	case 7:
		return "/settings/" + owner + "?section=digest", []string{"language", pick("de", "fr")}
	}
	return "/mail", []string{"do", pick("allow", "block"), "id", annsMail, "id", "4F4HGT0NQ0Y70.1"}
}

func TestRandomSavesAreUndone(t *testing.T) {
	smtptest.Unraced(t, "it sends one request after the other")
	for seed := range uint64(3) {
		w, random := newWorld(t), rand.New(rand.NewPCG(seed, 149))
		w.fill()
		w.ring.Add(hold(outcome(time.Minute, "4F4HGT0NQ0Y70.1", "held", "b@x.test", "tom@school.test"), "B", "Offer", "learned.score", 12))
		it, undone := w.as("user", "it@school.test"), map[string]int{}
		for range 120 {
			w.pass(time.Duration(random.IntN(2)) * time.Second) // a clock that stands must not join two Saves
			path, fields := makeRandomForm(random)
			before := w.inForce()
			send := it.press
			if strings.HasPrefix(path, "/settings/") {
				send = it.fillIn
			}
			page := text(send(path, fields...))
			after := w.inForce()
			if slices.Equal(before, after) {
				continue
			}
			if strings.HasPrefix(path, "/lists/") {
				it.undo(path, page)
				w.wantInForce(before)
				it.press(path, fields...)
			}
			it.undoLatest()
			w.wantInForce(before)
			it.undoLatest() // the next form begins from the new state
			w.wantInForce(after)
			undone[fields[0]]++
		}
		for _, form := range []string{"to", "banned", "tag", "reset", "digest", "language", "do"} {
			if undone[form] == 0 {
				t.Errorf("seed %d: no form with %s has changed anything: %v", seed, form, undone)
			}
		}
	}
}

func TestOneSaveIsOneRow(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	it.fillIn("/settings/"+ann+"?section=spam", "tag", "2", "quarantine", "3", "reject", "5")
	page := text(it.get("/changes"))
	wantTexts(t, page, []string{"Points for tagging", "Points for quarantining", "Points for rejecting", "Edits of the configuration file are not listed."})
	if rows, records := countRows(page), strings.Count(text(it.send("GET", "/changes", "")), `"kind"`); rows != 1 || records != 3 {
		t.Errorf("the page has %d rows, and the API %d", rows, records)
	}
	at := w.book.all()[0].Time.Format(time.RFC3339Nano)
	w.save("ops", settings.Change{Owner: ann, Kind: settings.Threshold, Name: "tag", Value: "1"})
	before := w.inForce()
	wantTexts(t, text(it.get("/changes")), []string{"Changed again since"}, at)
	wantTexts(t, text(it.press("/changes", "time", at)), []string{web.ErrChangedAgain.Text})
	w.wantInForce(before)

	w.save("ops", settings.Change{Owner: ann, Kind: settings.Threshold, Name: "tag", Value: "2"}) // as in the Save, but now a colleague's
	before = w.inForce()
	wantTexts(t, text(it.press("/changes", "time", at)), []string{web.ErrChangedAgain.Text})
	w.wantInForce(before)

	w.save("ops", settings.Change{Owner: ann, Kind: settings.Threshold, Name: "tag"})
	w.save("ops", settings.Change{Owner: ann, Kind: settings.Threshold, Name: "reject"})
	it.press("/changes", "time", at) // these parts are as they were before it
	w.wantInForce(nil)
	wantTexts(t, text(it.press("/changes", "time", at)), []string{web.ErrChangedAgain.Text})
}

func TestOddSenderShieldsNoOtherFromABlock(t *testing.T) {
	w := newWorld(t)
	odd, plain := outcome(0, "4F4HGT0NQ0Y71.1", "delivered", "*@odd.test", ann), outcome(0, "4F4HGT0NQ0Y72.1", "delivered", "b@pest.test", ann)
	w.ring.Add(odd)
	w.ring.Add(plain)
	page := text(w.as("user", "it@school.test").press("/mail", "do", "block", "id", odd.ID, "id", plain.ID))
	if wantTexts(t, page, []string{"Never matches"}); len(w.book.Of(ann, settings.Block)) != 1 {
		t.Errorf("the blocks: %v", w.book.all())
	}
}

func TestImportIsOneShortRow(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	var senders []settings.Change
	for i := range 6000 {
		senders = append(senders, listed("school.test", settings.Block, fmt.Sprintf("shop%d.test", i)))
	}
	w.save("it@school.test", senders...)
	page := text(it.get("/changes"))
	if wantTexts(t, page, []string{"And 5,995 more changes"}, "Older"); countRows(page) != 1 {
		t.Errorf("%d rows", countRows(page))
	}
	wantTexts(t, text(it.get("/changes?q=shop17.")), []string{"shop17.test blocked", "And 5,999 more changes", ">Undo all (6,000)<"})
	it.undoLatest()
	w.wantInForce(nil)
}

func TestPageEndsInsideASave(t *testing.T) {
	w := newWorld(t)
	for i := range 80 {
		name := func(n int) string { return fmt.Sprintf("s%d-%d.test", i, n) }
		w.save(ann, listed(ann, settings.Block, name(1)), listed(ann, settings.Block, name(2)), listed(ann, settings.Block, name(3)))
	}
	user, rows, pages := w.as("user", ann), 0, 0
	for next := []string{"/changes"}; len(next) > 0; pages++ {
		page := text(user.get(html.UnescapeString(next[0])))
		rows, next = rows+countRows(page), findAll(`href="([^"]*)">Older`, page)
	}
	if rows != 80 || pages != 3 {
		t.Errorf("%d rows on %d pages", rows, pages)
	}
}

func TestUndoKeepsTheEndOfAnEntry(t *testing.T) {
	w := newWorld(t)
	user, entry := w.as("user", ann), listed(ann, settings.Block, "x.test")
	entry.Until = w.now().Add(time.Hour)
	w.save("ops", entry)
	before := w.inForce()
	user.undo("/lists/"+ann, text(user.press("/lists/"+ann, "to", "allow", "entries", "x.test")))
	w.wantInForce(before)

	w.pass(2 * time.Hour)
	user.undo("/lists/"+ann, text(user.press("/lists/"+ann, "to", "block", "entries", "x.test")))
	w.wantInForce(nil)
}

func TestUndoGivesNobodyARight(t *testing.T) {
	w := newWorld(t)
	at := w.save("it@school.test", listed(ann, settings.Block, "x.test"), settings.Change{Owner: ann, Kind: settings.Threshold, Name: "tag", Value: "1"})
	before := w.inForce()
	for _, who := range []string{ann, "help@school.test", "tom@school.test", "it@clinic.test"} {
		v := w.as("user", who)
		wantTexts(t, text(v.get("/changes")), nil, at)
		v.press("/changes", "time", at)
		v.press("/lists/"+who, "undo", at)
		w.wantInForce(before)
	}

	// Of a Save for several mailboxes, a user sees and undoes only her part.
	w.save("help@school.test", listed(ann, settings.Block, "y.test"), listed("tom@school.test", settings.Block, "y.test"))
	user := w.as("user", ann)
	wantTexts(t, text(user.get("/changes")), nil, "tom@", "more change")
	if user.undoLatest(); len(w.book.Of(ann, settings.Block)) != 1 || len(w.book.Of("tom@school.test", settings.Block)) != 1 {
		t.Errorf("in force are %q", w.inForce())
	}
}

func TestLinkUndoesOnlyWhatItCouldDo(t *testing.T) {
	w := newStocked(t)
	id := w.put(vault.Held, ann, "Trip")
	phone, link := w.stranger(), w.link("Trip")
	for _, change := range []settings.Change{
		listed("tom@school.test", settings.Block, "info@partner.test"),
		listed("school.test", settings.Allow, "info@partner.test"),
		listed(ann, settings.Block, "other.test"),
		{Owner: ann, Kind: settings.Sensitivity, Value: "strict"},
	} {
		at := w.save(ann, change)
		before := w.inForce()
		if r := phone.press(link, "id", id, "undo", at); r.Code == http.StatusOK {
			t.Errorf("%v is undone", change)
		}
		w.wantInForce(before)
	}
}

func TestDigestsBlockDeletesNothing(t *testing.T) {
	w := newStocked(t)
	w.put(vault.Held, ann, "Trip")
	w.hideBlocked()
	w.save(ann, listed(ann, settings.Allow, "info@partner.test"))
	phone, link, before := w.stranger(), w.link("Trip"), w.inForce()
	block := linkTo(quarantine.Block, link)
	wantTexts(t, text(phone.undo(block, text(phone.press(block)))), []string{"Undone", "Deliver to my inbox"})
	w.wantInForce(before)

	phone.press(block)
	w.as("user", ann).press("/lists/"+ann, "remove_block", "info@partner.test")
	if phone.press(link); !slices.Equal(w.got, []string{"Trip"}) {
		t.Errorf("after the block was removed, %q is delivered", w.got)
	}
}

func TestUndoOfAllowAndDeliverBlocksAgain(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.save(ann, listed(ann, settings.Block, "x.test"))
	before := w.inForce()
	w.save(ann, listed(ann, settings.Allow, "x.test"), listed(ann, settings.Release, springFair))
	if w.as("user", ann).undoLatest(); len(w.book.Of(ann, settings.Release)) != 1 {
		t.Error("the release is taken back")
	}
	w.wantInForce(before)
}

// The lists that move with a mailbox cannot be taken back without it.
func TestRenameHasNoUndo(t *testing.T) {
	w, it := newListedWorld(t)
	it.wantAnswer(http.StatusOK, "", "POST", schoolBoxes, `{"add": [{"address": "`+ann+`"}, {"address": "it@school.test"}]}`)
	w.save(ann, listed(ann, settings.Block, "x.test"), settings.Change{Owner: ann, Kind: settings.Language, Value: "en"})
	before, rows := w.book.all()[0].Time, countRows(text(it.get("/changes")))
	it.wantAnswer(http.StatusOK, "", "POST", schoolBoxes, `{"add": [{"address": "anna@school.test", "addresses": ["`+ann+`"]}], "remove": ["`+ann+`"]}`)
	if len(w.book.Of("anna@school.test", settings.Block)) != 1 {
		t.Fatalf("her list has not moved: %q", w.inForce())
	}
	after, ops := w.inForce(), w.as("operator", "")
	for _, r := range w.book.all() {
		if at := r.Time.Format(time.RFC3339Nano); r.Time.After(before) {
			wantTexts(t, text(ops.get("/changes")), nil, `value="`+at)
			ops.press("/changes", "time", at)
			w.wantInForce(after)
		}
	}
	if now := countRows(text(ops.get("/changes"))); now != rows+1 {
		t.Errorf("%d rows, then %d", rows, now)
	}
}

func TestNoteSaysWhatWasSaved(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	wantTexts(t, text(it.press("/lists/school.test", "to", "block", "entries", "x.test")), []string{"x.test is on the block list."})
	wantTexts(t, text(it.press("/lists/tenant:school", "to", "allow", "entries", "ok@x.test")), []string{"Saved for Northfield School", "ok@x.test is on the allow list."}, "is now")
	wantTexts(t, text(it.press("/lists/tenant:school", "to", "allow", "entries", "ok@x.test")), nil, `name="undo"`)
	wantTexts(t, text(it.press("/lists/tenant:school", "remove_allow", "ok@x.test")), []string{"The entry ok@x.test is removed."})
}

package console

import (
	"context"
	"encoding/csv"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/mail"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
	"sluice/tracking"
)

// findAll returns the first group of each match in a page.
func findAll(pattern, page string) (all []string) {
	for _, found := range regexp.MustCompile(pattern).FindAllStringSubmatch(page, -1) {
		all = append(all, html.UnescapeString(found[1]))
	}
	return all
}

func keysIn(page string) []string { return findAll(`<tr data-id="(.*?)"`, page) }

// save returns the lines of a view's file, without the first, and its name.
func (v *visitor) save(path string) (lines [][]string, name string) {
	v.w.t.Helper()
	r := v.get(findAll(`href="([^"]*format=csv.*?)"`, text(v.get(path)))[0])
	lines, err := csv.NewReader(r.Body).ReadAll()
	if err != nil {
		v.w.t.Fatal(err)
	}
	return lines[1:], r.Header().Get("Content-Disposition")
}

const phishingID = "4F4HGT0NQ0Y9P.1"

// putPhishing quarantines a message for Ann in the vault, and returns the key of its row. With odd, all its texts have that.
func (w *stocked) putPhishing(odd ...string) string {
	more := strings.Join(odd, "")
	o := outcome(0, phishingID, "quarantined", "desk@mail-notice.test", ann)
	o.Subject, o.Rule, o.Score, o.Threshold, o.To[0].Weight.Action = more+"Your mailbox is almost full", "learned.score", 10.1, 10, policy.Quarantine
	o.Findings = []tracking.Finding{{Rule: "learned.score", Score: 6.6}, {Rule: "headers.from_brand", Score: 3.5, File: more}}
	o.Auth.SPF, o.Auth.DKIM, o.Auth.DMARC = "pass", "none", "fail"
	w.ring.Add(o)
	writer := w.vault.Begin(vault.Held)
	fmt.Fprintf(writer, "Subject: %s\r\nX-Mailer: Bulk 7\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/html; charset=utf-8\r\n\r\n"+
		lighthouse+"<a href=\"https://school.test@trap.test/%s\">%[2]sSign in</a>\r\n--b\r\nContent-Disposition: attachment; filename=\"%sform.pdf\"\r\n\r\n%%PDF-1.4\r\n--b--\r\n",
		o.Subject, html.EscapeString(more), more)
	entries, err := writer.Commit(context.Background(), vault.Card{
		Tenant: "school", Mailbox: ann, Envelope: vault.Envelope{From: o.From, To: ann}, From: o.From, Name: more + "Microsoft", Subject: o.Subject, Text: lighthouse,
		Tracking: o.ID, Rule: o.Rule, Score: o.Score, Findings: []vault.Finding{putOnCard(o.Findings[0]), putOnCard(o.Findings[1])},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return entries[0].ID + " " + ann
}

// oddText has a formula, markup, a right-to-left mark, and 10 kB.
var oddText = "=1+1;@x <img src=x> \u202efdp שלום " + strings.Repeat("W", 10_000)

func TestSortedPagesAndTheirFileAgree(t *testing.T) {
	w := newWorld(t)
	w.fillDay()
	it := w.as("user", "it@school.test")
	for sort, order := range map[string]struct{ column, sign int }{"": {0, -1}, "oldest": {0, 1}, "highest": {1, -1}, "lowest": {1, 1}} {
		first := "/mail?shown=marked,held&sort=" + sort
		var keys []string
		for path := []string{first}; len(path) > 0; {
			page := text(it.get(path[0]))
			keys, path = append(keys, keysIn(page)...), findAll(`rel="next" href="(.*?)"`, page)
		}
		lines, name := it.save(first)
		isSorted := slices.IsSortedFunc(lines, func(a, b []string) int {
			x, _ := strconv.ParseFloat(a[1], 64)
			y, _ := strconv.ParseFloat(b[1], 64)
			return order.sign * []int{strings.Compare(a[0], b[0]), int((x - y) * 1000)}[order.column]
		})
		if len(keys) != 144 || !isSorted || strings.Contains(name, "incomplete") || !slices.EqualFunc(keys, lines, func(key string, line []string) bool { return key == line[12] }) {
			t.Errorf("%q: %d rows, %d lines in %s, sorted: %v", sort, len(keys), len(lines), name, isSorted)
		}
	}
	wantTexts(t, text(it.get("/mail?sort=highest")), []string{"All messages of this view are sorted: 500."})
	for _, path := range []string{"/mail?sort=size", "/mail?skip=-1", "/mail?format=xls", "/mail?view=x", "/quarantine?view=review"} {
		if r := it.get(path); r.Code != 400 {
			t.Errorf("%s: %d", path, r.Code)
		}
	}
}

// fillMany adds a day in shadow mode with n messages, of which one in 50 is a close call.
func (w *world) fillMany(n int) {
	w.pass(-48 * time.Hour)
	w.ring = tracking.New(tracking.Config{Memory: 64 << 20, Pod: "pod-1", Now: w.now})
	w.pass(48 * time.Hour)
	w.setMail(tracking.NewLog(w.ring, nil, nil))
	for i := range n {
		score := []float64{0.5, 1, 2, 17}[i%4]
		if i%50 == 0 {
			score = 5 + float64(i%19)/10
		}
		o := scored(i, fmt.Sprintf("a%d@partner.test", i%997), "Minutes of the meeting", tracking.Finding{Rule: "links.lone", Score: score})
		o.ID, o.Time = fmt.Sprintf("4F4HGT0%06d.1", i), noon.Add(-12*time.Hour/time.Duration(n)*time.Duration(n-i))
		w.ring.Add(o)
	}
}

// Time is virtual, or a busy machine would use up the 2 s that a pod has for a search.
func TestTableSaysWhatItLeavesOut(t *testing.T) { smtptest.Bubble(t, testTableSaysWhatItLeavesOut) }

func testTableSaysWhatItLeavesOut(t *testing.T) {
	w := newWorld(t)
	w.keepReports()
	w.fillMany(2 * mail.TableDepth)
	it := w.as("user", "it@school.test")
	wantTexts(t, text(it.get("/mail?sort=highest")), []string{"Only the newest messages are sorted: 5,000, back to today", "The numbers go back to", "one file: 5,000"})
	wantTexts(t, text(it.get("/mail")), []string{"To review</a>"})
	wantTexts(t, text(it.get(toReview)), []string{"30</span></b>"}, "This list goes back")
	if lines, name := it.save("/mail"); len(lines) != mail.WindowRows || !strings.Contains(name, "-incomplete.csv") {
		t.Errorf("%d lines in %s", len(lines), name)
	}
	w.setMail(laggingMail{w.Mail, w})
	wantTexts(t, text(it.get(toReview)), []string{"This list goes back to today", "Search further back", "30</span>+"})
}

// laggingMail takes a minute for a short page.
type laggingMail struct {
	web.Mail
	w *world
}

func (m laggingMail) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	m.w.pass(time.Minute)
	q.Limit = min(q.Limit, 100)
	return m.Mail.Search(ctx, q)
}

func BenchmarkTable(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		w := newWorld(b)
		w.keepReports()
		w.fillMany(n)
		it := w.as("user", "it@school.test")
		for _, query := range []string{"", "view=review", "sort=highest", "shown=refused", "format=csv", fmt.Sprintf("open=4F4HGT0%06d.1", n-9)} {
			b.Run(fmt.Sprint(n, "/", strings.Split(query, "=")[0]), func(b *testing.B) {
				for b.Loop() {
					it.get("/mail?" + query)
				}
			})
		}
	}
}

func TestPanelReadsNoText(t *testing.T) {
	w := newStocked(t)
	w.keepReports()
	key := w.putPhishing()
	w.ring.Add(scored(2, "desk@mail-notice.test", "An earlier one"))
	w.ring.Add(hold(outcome(time.Hour, "4F4HGT0NQ0Y7B.1", "held", "desk@mail-notice.test", "dr@clinic.test"), "", "The clinic's", "", 12))
	it, help := w.as("user", "it@school.test"), w.as("user", "help@school.test")
	contents := []string{lighthouse, "<bdi>trap.test</bdi>", "form.pdf", "Bulk 7"}
	facts := []string{`SPF <b class="pass">`, `DMARC <b class="bad">fail`, "headers.from_brand", ">3.5<", "An earlier one", "Deliver anyway"}
	var link string
	for _, path := range []string{"/mail?open=" + phishingID, "/quarantine?open=" + url.QueryEscape(key), toReview} {
		page := text(it.get(path))
		wantTexts(t, page, facts, append(contents, "The clinic")...)
		if got := findAll(`class="go"[^>]*value="(\w+)"`, page); !slices.Equal(got, []string{"spam"}) {
			t.Errorf("%s: prominent are %v", path, got)
		}
		link = findAll(`href="([^"]*)" data-reads`, page)[0]
		wantTexts(t, text(help.get(path)), facts, "data-reads")
		wantTexts(t, text(w.as("user", "it@clinic.test").get(path)), nil, "almost full", "An earlier one")
	}
	if wantTexts(t, text(help.get(link)), facts, contents...); len(w.book.all()) > 0 {
		t.Errorf("nobody has read, and yet: %v", w.book.all())
	}
	w.book.fails = settings.ErrNotSaved
	wantTexts(t, text(it.get(link)), nil, contents...)
	w.book.fails = nil
	if wantTexts(t, text(it.get(link)), append(contents, `class="go" name="as" value="spam"`), `href="https:`); len(w.book.Of(ann, settings.Read)) != 1 {
		t.Errorf("the reading has no record: %v", w.book.all())
	}
	w.fillMany(1) // the history has forgotten it
	wantTexts(t, text(it.get("/quarantine?open="+url.QueryEscape(key))), []string{"headers.from_brand", "No results of SPF"}, "Open as a page")
}

func TestTextsOfTheTableStayText(t *testing.T) {
	w := newStocked(t)
	w.keepReports()
	key, it := w.putPhishing(oddText), w.as("user", "it@school.test")
	for _, path := range []string{toReview, "/quarantine?open=" + url.QueryEscape(key), "/quarantine/" + strings.Replace(key, " ", "?rcpt=", 1)} {
		page := text(it.get(path))
		wantTexts(t, page, []string{"&lt;img src=x&gt;"}, "<img src=x", "\u202e")
		wantTexts(t, regexp.MustCompile(`<div class="letter words" tabindex="0">[^<]*`).ReplaceAllString(page, ""), nil, strings.Repeat("W", 2000)) // only the message's own text is whole
	}
	for _, path := range []string{toReview, "/mail", "/quarantine"} {
		if lines, _ := it.save(path); len(lines) != 1 || !strings.HasPrefix(lines[0][4], "'=1+1;'@x <img src=x> fdp") {
			t.Errorf("%s: %.80q", path, lines)
		}
	}
}

func TestBlockInTheTable(t *testing.T) {
	w := newWorld(t)
	missed, _ := w.fillDay()
	forged := scored(600, "boss@bank.test", "")
	forged.Author, forged.Proof = forged.From, policy.Forged
	w.ring.Add(forged)
	wantTexts(t, text(w.as("user", "help@school.test").press("/mail", "do", "block", "id", missed[0], "id", missed[1], "id", forged.ID)),
		[]string{"2 senders are on the block list. That applies to tom@school.test.", "No entry that you may add would block this sender alone."})
	for _, who := range []string{"help@school.test", "it@school.test"} {
		answer := text(w.as("user", who).send("POST", "/mail/review", `{"do": "block", "domain": true, "ids": ["`+missed[2]+`"]}`))
		describedBy(t)(question{method: "POST", path: "/mail/review"}, "200", answer)
	}
	if wide := w.book.Of("school.test", settings.Block); len(w.book.all()) != 3 || len(wide) != 1 || wide[0].Who != "it@school.test" {
		t.Error(w.book.all())
	}
}

func TestForwardedMailIsNoSecondMessage(t *testing.T) {
	w := newWorld(t)
	came := scored(9, "pat@far.test", "Minutes")
	w.ring.Add(came)
	for i, verdict := range []string{"delivered", "refused_by_server"} {
		left := outcome(0, fmt.Sprintf("4F4HGT0NQ0Y9%d.1", i), verdict, came.From, "tom@home.test")
		left.Route, left.Relay = policy.OutgoingRoute, tracking.Relay{Forwarded: true, Origin: came.ID}
		w.ring.Add(left)
		page := text(w.as("operator", "").get("/mail"))
		if wantTexts(t, page, []string{"Forwarded to tom@home.test.", fmt.Sprintf("All <b>%d</b>", i+1)}); len(keysIn(page)) != i+1 {
			t.Errorf("%s: %v", verdict, keysIn(page))
		}
	}
	wantTexts(t, text(w.as("operator", "").get("/mail?rcpt=tom@home.test")), []string{">Forwarded<", ">Forwarded. The recipient"})
}

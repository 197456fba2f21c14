package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/config"
	"sluice/quarantine/vault"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// A storedSite is one pod with a vault, which is started again and again, on a machine whose clock can be set.
type storedSite struct {
	*Proxy
	t       *testing.T
	folder  string
	buckets []*storetest.Faulty // in place of the folder
	secrets string
	key     string
	home    *smtptest.Server
	isDown  bool          // home is not reached
	more    string        // in place of the section provision
	age     time.Duration // of the configuration file
	offset  atomic.Int64
	log     *logBuffer
	stop    func()
}

const oneDay = 24 * time.Hour

func newStoredSite(t *testing.T) *storedSite {
	smtptest.Long(t)
	s := &storedSite{t: t, folder: t.TempDir(), secrets: strings.Repeat("o", 32), key: vaultKeyFile(t), home: new(smtptest.Server), stop: func() {}}
	if err := s.home.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.home.Close)
	return s
}

func (s *storedSite) launch(offset time.Duration) {
	s.stop()
	s.offset.Store(int64(offset))
	s.log = new(logBuffer)
	o := Options{
		Source: config.Source{File: filepath.Join(s.t.TempDir(), "sluice.yaml")}, Log: s.log, Signals: make(chan os.Signal, 1),
		Now: func() time.Time { return time.Now().Add(time.Duration(s.offset.Load())) },
	}
	stores, server := "", s.home.Addr()
	for _, b := range s.buckets {
		stores += fmt.Sprintf(`{name: %s, url: "http://127.0.0.1:9", bucket: %[1]s}, `, b.Name())
		o.OpenStore = s.findBucket
	}
	if s.isDown {
		server = smtptest.FreeAddr(s.t)
	}
	writeFile(s.t, o.Source.File, fmt.Sprintf(`hostname: mx.test
listeners: [{name: in, address: "127.0.0.1:0"}]
admin: {address: "127.0.0.2:0"}
dns: {servers: ["127.0.0.1:9"]}
auth: {enabled: false}
greylist: off
shutdown: {delay: 0s}
routes:
  - {tenant: school, domains: [school.test], servers: [{address: %q}], tls: none, spool: {after: 0s}}
  - {name: customers, servers: [{address: %[1]q}], tls: none}
%s
quarantine: vault
console: {secret: [%s]}
stores: [%s]
vault: {key: %s}
`, server, cmp.Or(s.more, "provision: {route: customers}"), s.secrets, cmp.Or(stores, `{name: disk, url: "file://`+s.folder+`"}`), s.key))
	if err := os.Chtimes(o.Source.File, time.Time{}, time.Now().Add(-s.age)); err != nil {
		s.t.Fatal(err)
	}
	p, err := New(s.t.Context(), mustLoad(s.t, o.Source), o)
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { _ = p.Serve(ctx) })
	s.Proxy, s.stop = p, sync.OnceFunc(func() {
		cancel()
		serving.Wait()
		p.Close()
	})
	s.t.Cleanup(s.stop)
}

func (s *storedSite) findBucket(c *config.Store) (store.Store, error) {
	for _, b := range s.buckets {
		if b.Name() == c.Name {
			return b, nil
		}
	}
	return nil, store.ErrNone
}

func (s *storedSite) start(offset time.Duration) {
	s.t.Helper()
	s.launch(offset)
	s.await("ready pod", func() bool { return s.unready.Load() == nil })
}

func (s *storedSite) await(what string, done func() bool) {
	s.t.Helper()
	smtptest.Await(s.t, 2*time.Minute, what, done)
}

// ask sends "METHOD PATH BODY" as an operator, and checks that the status and the answer have some texts.
func (s *storedSite) ask(request string, texts ...string) string {
	s.t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	r, w := httptest.NewRequest(parts[0], "http://localhost/-/api/v1"+parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Content-Type", "application/json")
	asOwnAccount(s.adminHandler()).ServeHTTP(w, r)
	got := fmt.Sprint(w.Code, " ", w.Body)
	s.wantIn(request, got, texts...)
	return got
}

func (s *storedSite) wantIn(what, got string, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if unwanted, not := strings.CutPrefix(text, "!"); strings.Contains(got, unwanted) == not {
			s.t.Errorf("%s: want %q in %.1500s", what, text, got)
		}
	}
}

// shown returns the problems of the status page, and the gauges of doubts.
func (s *storedSite) shown() string {
	var gauges strings.Builder
	s.stores.writeDoubtGauges(&gauges)
	return fmt.Sprint(s.status.report(s.t.Context()).Problems) + gauges.String()
}

func (s *storedSite) confirm(what string) {
	s.t.Helper()
	if w := callAdmin(s.Proxy, "POST /-/confirm?what="+what, ""); w.Code != 200 || strings.Contains(w.Body.String(), "nothing") {
		s.t.Errorf("confirm %s: %d %s", what, w.Code, w.Body)
	}
	s.await("line in the trail", func() bool { return strings.Contains(s.log.String(), `"kind":"confirm"`) })
}

func (s *storedSite) shelve(shelf vault.Shelf, tenant, subject string) {
	s.t.Helper()
	w, to := s.shelving.vault.Begin(shelf), "ann@"+tenant+".test"
	fmt.Fprintf(w, "From: pat@x.test\r\nSubject: %s\r\n\r\nHello.\r\n", subject)
	if _, err := w.Commit(s.t.Context(), vault.Card{Tenant: tenant, Mailbox: to, Subject: subject, Envelope: vault.Envelope{From: "pat@x.test", To: to}}); err != nil {
		s.t.Fatal(err)
	}
}

// send returns the reply to RCPT if that is a refusal, and else to the message.
func (s *storedSite) send(to string) string {
	c := smtptest.Dial(s.t, s.mailSockets()[0].Addr().String())
	defer c.Quit()
	c.Hello()
	c.Do("MAIL FROM:<pat@x.test>")
	if got := c.Do("RCPT TO:<" + to + ">"); got[0] != '2' {
		return got
	}
	return c.Data(proxytest.MailOf("pat@x.test", to, "Hello.\r\n"))
}

func (s *storedSite) awaitObjects(prefix string) {
	s.t.Helper()
	s.await(prefix, func() bool {
		names, _ := s.stores.List(s.t.Context(), prefix, "")
		return len(names) > 0
	})
}

// listShelved returns the names of the objects of held mail and of copies.
func (s *storedSite) listShelved() (all []string) {
	s.t.Helper()
	for _, shelf := range []vault.Shelf{vault.Held, vault.Copy} {
		names, err := s.stores.List(s.t.Context(), "vault/1/"+string(shelf)+"/", "")
		if err != nil {
			s.t.Fatal(err)
		}
		all = append(all, names...)
	}
	return all
}

// wantLeft checks how many of some objects are still stored. A report of care does not tell, if the pod's own pass has
// come first.
func (s *storedSite) wantLeft(when string, of []string, want int) {
	s.t.Helper()
	left := slices.DeleteFunc(s.listShelved(), func(name string) bool { return !slices.Contains(of, name) })
	if len(left) != want {
		s.t.Errorf("%s: the stores have %q of %q, want %d", when, left, of, want)
	}
}

// wantInHistory reads all pages of the history. A search ends its page after a second, and a clock that is ahead
// puts a hundred empty days before the first mail.
func (s *storedSite) wantInHistory(text string) {
	s.t.Helper()
	var pages, next string
	for more := true; more; more = next != "" {
		got := s.ask("GET /mail?next="+url.QueryEscape(next), "200 ", `!"ok":false`)
		var page struct{ Next string }
		if err := json.Unmarshal([]byte(got[len("200 "):]), &page); err != nil {
			s.t.Fatal(err)
		}
		pages, next = pages+got, page.Next
	}
	s.wantIn("history", pages, text)
}

const addShop = `PUT /tenants/shop {"domains": ["shop.test"], "tokens": [{"name": "portal", "role": "admin"}]}`

func TestNothingExpiresByAClockThatIsAhead(t *testing.T) {
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		s := newStoredSite(t)
		s.start(0)
		s.send("ann@school.test")
		s.ask(`POST /lists/ann@school.test {"add": {"block": ["ads.test"]}}`, "200 ")
		callAdmin(s.Proxy, "POST /-/lists?list=block&entry=command.test&for=1h", "")
		s.shelve(vault.Held, "school", "held before")
		s.shelve(vault.Copy, "school", "copied before")
		old := s.listShelved()
		s.isDown = true
		s.start(0)
		s.shelve(vault.Waiting, "school", "waits")
		if s.offset.Store(int64(100 * oneDay)); restarts {
			s.start(100 * oneDay)
		}
		s.shelve(vault.Held, "school", "held meanwhile")
		s.ask("POST /vault/care", `"removed":0`)
		s.wantLeft("ahead", old, 2)
		s.wantIn("ahead", s.shown(), "The clock has jumped ahead by 100 days", "sluice confirm clock", "sluice_clock_jump_seconds 8")
		s.wantInHistory("ann@school.test")
		if restarts { // which begins with a pass over the waiting mail
			s.await("pass", func() bool { return s.shelving.spool.Status().Waiting == 1 })
		}

		s.start(0)
		s.wantIn("corrected", s.shown(), "!The clock", "sluice_clock_jump_seconds 0")
		s.ask("GET /quarantine", "held before", "held meanwhile", "!waits")
		s.ask("GET /quarantine?rcpt=ann@school.test", "held before", "held meanwhile")
		s.ask("GET /copies?rcpt=ann@school.test", "copied before")
		s.ask("GET /waiting", "waits")
		s.wantInHistory("ann@school.test")
		s.ask("GET /changes", "ads.test")
		s.wantIn("lists", callAdmin(s.Proxy, "GET /-/lists", "").Body.String(), "command.test")

		s.start(100 * oneDay)
		s.confirm("clock") // which can make the pod's own pass due
		s.ask("POST /vault/care", "200 ", `"failed":[]`)
		s.wantLeft("confirmed", old, 0)
		s.start(100 * oneDay)
		s.wantIn("confirmed", s.shown(), "!The clock")
		s.ask("GET /quarantine", "!held before", "held meanwhile")
		s.stop()
	}
}

func TestAWeekOffNeedsNobody(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(-15 * oneDay)
	s.shelve(vault.Copy, "school", "old")
	for _, offset := range []time.Duration{-7 * oneDay, 0} {
		s.start(offset)
		s.wantIn("after a week", s.shown(), "!The clock", "!put back")
	}
	s.ask("POST /vault/care", `"removed":1`)
}

func TestChangesOutliveAClockThatIsBehind(t *testing.T) {
	t.Parallel()
	for _, hasMark := range []bool{true, false} { // a store of an older version has none
		s := newStoredSite(t)
		s.start(0)
		s.ask(`POST /lists/ann@school.test {"add": {"block": ["ads.test"]}}`, "200 ")
		s.start(0)
		s.awaitObjects("checkpoint/")
		if s.stop(); !hasMark {
			os.RemoveAll(filepath.Join(s.folder, "mark"))
		}
		s.start(-20 * oneDay)
		s.ask(addShop, "portal")
		if hasMark {
			s.shelve(vault.Held, "shop", "held meanwhile")
			s.wantIn("behind", s.shown(), "The clock is behind by 20 days", "sluice_clock_jump_seconds -1")
		}
		s.start(0)
		s.wantIn("the tenant", s.send("ann@shop.test"), "250 ")
		if hasMark {
			s.ask("POST /vault/care", `"removed":0`)
			s.ask("GET /quarantine?rcpt=ann@shop.test", "held meanwhile")
		}
		s.stop()
	}
}

func TestTenantMadeWhileTheClockWasAhead(t *testing.T) {
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		s := newStoredSite(t)
		s.start(0)
		if s.offset.Store(int64(130 * time.Minute)); restarts {
			s.start(130 * time.Minute)
		}
		s.ask(addShop, "portal")
		if s.offset.Store(0); restarts {
			s.start(0)
		}
		s.site.Renew()
		s.shelve(vault.Held, "shop", "held afterwards")
		_, link, _ := strings.Cut(s.ask(`POST /sign-in-links {"for": "ann@shop.test"}`, "/login/"), "/login/")
		link, _, _ = strings.Cut(link, `"`)
		cookie, _, _ := strings.Cut(callAdmin(s.Proxy, "GET /login/"+link, "").Header().Get("Set-Cookie"), ";")
		s.wantIn("her held mail", callAdmin(s.Proxy, "GET /api/v1/quarantine", cookie).Body.String(), "held afterwards")
		s.stop()
	}
}

func TestNewStoresAreNoAnswer(t *testing.T) {
	t.Parallel()
	s, old := newStoredSite(t), storetest.NewFaulty("old")
	s.buckets = []*storetest.Faulty{old}
	s.start(0)
	s.ask(addShop, "portal")
	s.shelve(vault.Held, "school", "held before")
	s.stop()

	s.buckets = append(s.buckets, storetest.NewFaulty("new1"), storetest.NewFaulty("new2"))
	old.Set(storetest.Down)
	s.launch(0)
	s.await("reading of the new stores", func() bool { return len(s.buckets[1].Names("mark/")) > 0 && s.buckets[2].Requests("list") > 10 })
	if page, err := s.shelving.vault.List(t.Context(), vault.Query{Shelf: vault.Held, Scope: vault.OfAll()}); err == nil || !s.site.Incomplete() {
		t.Errorf("the new stores alone are an answer: %v, %v; settings are incomplete: %t", page, err, s.site.Incomplete())
	}
	s.wantIn("new", s.shown(), "The store new1 is new", `{store="new1",reason="new"} 1`)

	old.Set(storetest.Slow(20 * time.Millisecond))
	s.start(0)
	s.ask("GET /quarantine", "held before")
	s.await("filling", func() bool { return !strings.Contains(s.shown(), " is new") })
	s.await("marks", func() bool {
		return !strings.Contains(fmt.Sprint(s.buckets[1].Names("mark/"), s.buckets[2].Names("mark/")), ".new")
	})
	old.Set(storetest.Down)
	s.start(0)
	s.ask("GET /quarantine", "held before")
	s.wantIn("the tenant", s.send("ann@shop.test"), "250 ")
}

func TestEmptyStartWarnsUnlessItIsTheFirst(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.more = "shadow: true"
	s.start(0)
	s.wantIn("first start", s.shown(), "!were empty")
	s.age = oneDay
	s.start(0)
	s.wantIn("restart without any change", s.shown(), "!were empty")
	s.folder = t.TempDir()
	s.start(0)
	s.wantIn("emptied", s.shown(), "were empty", "Protection is off")
	s.folder, s.more = t.TempDir(), "shadow: false"
	s.start(0)
	s.wantIn("without shadow mode", s.shown(), "were empty", "!Protection is off")
	k := s.lists.keeper
	s.stores.noteStart(false, false, k)
	s.wantIn("started together with another file", s.shown(), "were empty")
	k.inherited.Store(true)
	s.stores.noteStart(true, true, k)
	s.wantIn("after a hand-over", s.shown(), "!were empty")
	s.stores.noteStart(false, false, k)
	s.wantIn("beside an older pod without the store", s.shown(), "!were empty")
	s.stores.noteStart(false, true, k)
	s.wantIn("beside an older pod with the emptied store", s.shown(), "were empty")
	s.confirm("stores")
	s.wantIn("confirmed", s.shown(), "!were empty")
}

func TestEmptyAndEmptiedFolder(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	s.wantIn("empty", s.shown(), "The stores were empty when Sluice started, so any tenants that were added in the console or by the API are missing", `reason="empty"} 1`)
	s.ask(addShop, "portal")
	s.wantIn("with a tenant", s.shown(), "!were empty")
	all, _ := filepath.Glob(s.folder + "/*")
	for _, name := range all {
		os.Rename(name, filepath.Join(t.TempDir(), "gone"))
	}
	s.await("warning", func() bool {
		s.ask("GET /waiting")
		return strings.Contains(s.log.String(), "a store has lost its objects")
	})
	s.start(0)
	s.wantIn("after a restart", s.shown(), "The store disk has lost its objects", `reason="lost"} 1`)
	s.confirm("stores")
	s.wantIn("confirmed", s.shown(), "!has lost", `reason="lost"} 0`)
}

func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	for _, announces := range []bool{false, true} {
		t.Run(fmt.Sprint("announced ", announces), func(t *testing.T) {
			t.Parallel()
			backUpAndRestore(t, announces)
		})
	}
}

func backUpAndRestore(t *testing.T, announces bool) {
	s, backup := newStoredSite(t), t.TempDir()
	s.isDown = true
	s.start(0)
	s.ask(addShop, "portal")
	s.shelve(vault.Copy, "shop", "erased later")
	for range 3 {
		s.shelve(vault.Waiting, "school", "waits")
	}
	s.stop()
	if marks, _ := filepath.Glob(s.folder + "/mark/1/*"); !announces && page(t, marks[0]) == "" {
		t.Log("this file system does not keep when a file was created")
		return
	}
	if err := os.CopyFS(backup, os.DirFS(s.folder)); err != nil {
		t.Fatal(err)
	}
	s.isDown = false
	s.start(0)
	s.await("delivery", func() bool { return len(s.home.Messages()) == 3 })
	s.ask("DELETE /vault/ann@shop.test", `"copies":1`)
	s.ask(`PUT /tenants/late {"domains": ["late.test"]}`, "late.test")
	s.stop()

	if s.folder = backup; announces { // and nothing else tells, as with a snapshot
		marks, _ := filepath.Glob(backup + "/mark/1/*")
		writeFile(t, marks[0], "")
		writeFile(t, backup+"/mark.restored", "")
	}
	for range 2 {
		s.start(0)
		s.await("pass", func() bool { return s.shelving.spool.Status().Withheld == 3 })
		s.wantIn("restored", s.shown(), "was put back from a copy of about", "Tokens in force: shop/portal.", "were restored: 3.", "!waiting for its server", `reason="restored"} 1`)
	}
	s.ask("GET /copies?rcpt=ann@shop.test", "erased later")
	s.ask("GET /tenants", "shop.test", "!late.test")
	s.offset.Store(int64(time.Minute))
	s.shelve(vault.Waiting, "school", "new mail")
	s.await("new mail", func() bool { return len(s.home.Messages()) > 3 })
	if got := s.home.Messages(); len(got) != 4 || !strings.Contains(string(got[3].Content), "new mail") {
		t.Fatalf("%d messages were delivered, want the new one as the fourth", len(got))
	}
	s.confirm("stores")
	s.await("delivery", func() bool { return len(s.home.Messages()) == 7 })
	s.start(0)
	s.wantIn("confirmed", s.shown(), "!put back")
	s.stop()
}

func TestStolenSecretCanGoAtOnce(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	s.ask(addShop, "portal")
	callAdmin(s.Proxy, "POST /-/lists?list=block&entry=command.test&for=1h", "")
	s.start(0)
	s.awaitObjects("checkpoint/")
	s.ask(`PUT /tenants/late {"domains": ["late.test"]}`, "late.test")
	s.send("ann@shop.test")
	s.stop()

	next := strings.Repeat("n", 32)
	s.secrets = next + ", " + s.secrets
	s.start(0)
	s.await("sealing", func() bool { return !strings.Contains(s.shown(), "re-encrypted") })
	s.secrets = next
	s.start(0)
	s.ask("GET /mail", "ann@shop.test")
	s.ask("GET /usage", `"shop"`, `"silent":[]`, `!"lost":true`)
	s.wantIn("the tenants", s.send("ann@shop.test")+s.send("ann@late.test"), "250 ", "!451", "!550")
	s.wantIn("lists", callAdmin(s.Proxy, "GET /-/lists", "").Body.String(), "command.test")
	s.wantIn("status", s.shown(), "!secret")
}

package daemon

import (
	"strings"
	"testing"

	"sluice/test/storetest"
)

// signIn returns the cookie from a link of "sluice console --as user".
func (s *storedSite) signIn(address string) string {
	s.t.Helper()
	_, link, _ := strings.Cut(callAdmin(s.Proxy, "POST /-/console?as=user&for="+address, "").Body.String(), "/login/")
	cookie, _, _ := strings.Cut(callAdmin(s.Proxy, "GET /login/"+strings.TrimSpace(link), "").Header().Get("Set-Cookie"), ";")
	s.wantSession("a new session of "+address, cookie, 200)
	return cookie
}

func (s *storedSite) wantSession(what, cookie string, status int) {
	s.t.Helper()
	if got := callAdmin(s.Proxy, "GET /api/v1/changes", cookie).Code; got != status {
		s.t.Errorf("%s: %d, want %d", what, got, status)
	}
}

func TestWhatEndsSessions(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	const edit = "POST /mailboxes/tenant:school "
	rename := func(old, to string) string {
		return edit + `{"remove": ["` + old + `@school.test"], "add": [{"address": "` + to + `@school.test", "addresses": ["` + old + `@school.test"]}]}`
	}
	s.ask(addShop, "200 ")
	cases := []struct {
		address  string
		requests []string
		status   int
	}{
		{"stays@school.test", nil, 200},
		{"a@school.test", []string{`POST /sign-outs {"for": "a@school.test"}`}, 401},
		{"b@school.test", []string{edit + `{"remove": ["b@school.test"]}`}, 401},
		{"c@school.test", []string{rename("c", "c2")}, 200},
		{"d@school.test", []string{rename("d", "d2"), `POST /sign-outs {"for": "d2@school.test"}`}, 401},
		{"e@shop.test", []string{`PATCH /settings/tenant:shop?force=true {"domains": []}`, addShop}, 401},
	}
	var cookies []string
	for i, c := range cases {
		if strings.HasSuffix(c.address, "@school.test") {
			s.ask(edit+`{"add": [{"address": "`+c.address+`"}]}`, "200 ")
		}
		cookies = append(cookies, s.signIn(c.address))
		for _, request := range c.requests {
			s.ask(request, "200 ")
		}
		s.wantSession(c.address, cookies[i], c.status)
	}
	s.start(0)
	for i, c := range cases {
		s.wantSession(c.address+" after a restart", cookies[i], c.status)
	}
}

func TestOnlyALinkForAMailboxNeedsAStore(t *testing.T) {
	t.Parallel()
	s, bucket := newStoredSite(t), storetest.NewFaulty("one")
	s.buckets = []*storetest.Faulty{bucket}
	s.start(0)
	s.signIn("ann@school.test")
	s.ask("GET /changes", `"owner":"ann@school.test","kind":"sign_in"`)
	s.await("sign-in by the host's link", func() bool { return strings.Contains(s.log.String(), `"way":"host"`) })
	bucket.Set(storetest.Down)
	for query, want := range map[string]string{
		"as=operator": "/login/", "as=admin&for=school": "/login/", "as=user&for=ann@school.test": "has to be recorded", "as=user": "not a mail address",
	} {
		s.wantIn(query, callAdmin(s.Proxy, "POST /-/console?"+query, "").Body.String(), want)
	}
}

func TestSessionsWaitForTheRecordsAtAStart(t *testing.T) {
	t.Parallel()
	s, bucket := newStoredSite(t), storetest.NewFaulty("one")
	s.buckets = []*storetest.Faulty{bucket}
	s.start(0)
	cookie := s.signIn("ann@school.test")
	s.ask(`POST /sign-outs {"for": "ann@school.test"}`, "200 ")
	s.stop()
	bucket.Set(storetest.Down)
	s.launch(0)
	for _, request := range []string{"GET /api/v1/mail", "GET /q/link"} {
		if got := callAdmin(s.Proxy, request, cookie).Code; got != 503 {
			t.Errorf("%s: %d", request, got)
		}
	}
	s.ask("GET /status", "200 ")
}

func TestLeaverIsSignedOutWithoutHerColleague(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	colleague := s.signIn("col@school.test")
	for request, answer := range map[string]string{
		"DELETE /vault/ann@school.test":                "have ended",
		`POST /sign-outs {"for": "ann@school.test"}`:   "which was not signed out",
		`POST /sign-outs {"for": "Ann+x@school.test"}`: `"for":"ann@school.test"`,
	} {
		hers := s.signIn("ann@school.test")
		s.ask(`PATCH /settings/tenant:school {"aliases": {"ann@school.test": "col@school.test"}}`, "200 ")
		s.ask(request, "200 ", answer)
		s.ask(`PATCH /settings/tenant:school?force=true {"aliases": {}}`, "200 ")
		s.wantSession("the leaver after "+request, hers, 401)
		s.wantSession("the colleague after "+request, colleague, 200)
	}
	s.ask("GET /changes", `"owner":"tenant:school","kind":"sign_out"`)
}

func TestSignOutWarnsOfADoubtfulAddress(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	const edit, noWarning = "POST /mailboxes/tenant:school ", `.test"}`
	s.ask(`POST /sign-outs {"for": "any@school.test"}`, noWarning)
	s.ask(edit+`{"add": [{"address": "a@school.test", "addresses": ["a2@school.test"]}, {"address": "b@school.test"}]}`, "200 ")
	s.ask(edit+`{"remove": ["b@school.test"]}`, "200 ")
	for address, answer := range map[string]string{
		"A@school.test": noWarning, "b@school.test": noWarning, "a2@school.test": "leads to this mailbox",
		"typo@school.test": "spelling", "a@shcool.test": "spelling",
	} {
		s.ask(`POST /sign-outs {"for": "`+address+`"}`, "200 ", answer)
	}
}

func TestSignOutReachesAnOldNameThatNobodyHas(t *testing.T) {
	t.Parallel()
	s := newStoredSite(t)
	s.start(0)
	const add = `POST /mailboxes/tenant:school {"add": [{"address": `
	for old, isReused := range map[string]bool{"a@school.test": false, "b@school.test": true} {
		s.ask(add+`"`+old+`"}]}`, "200 ")
		s.ask(add+`"new-`+old+`", "addresses": ["`+old+`"]}]}`, "200 ")
		s.ask(add+`"new-`+old+`", "addresses": []}], "force": true}`, "200 ")
		if isReused {
			s.ask(add+`"`+old+`"}]}`, "200 ")
		}
		s.ask(`POST /sign-outs {"for": "new-`+old+`"}`, "200 ")
		if isOut := s.site.LastSignOut(old) != 0; isOut == isReused {
			t.Errorf("%s is signed out: %t", old, isOut)
		}
	}
}

package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"sluice/test/smtptest"
	"sluice/tracking"
)

// A pickyServer accepts ok@, defers later@, and has no other mailbox.
type pickyServer struct {
	mu      sync.Mutex // guards offered
	offered []string   // without postmasters
}

func (s *pickyServer) answer(c smtptest.Command) (a smtptest.Answer) {
	if c.Verb != "RCPT" {
		return a
	}
	_, to, _ := strings.Cut(c.Line, "<")
	to, _, _ = strings.Cut(to, ">")
	s.mu.Lock()
	defer s.mu.Unlock()
	if !strings.HasPrefix(to, "postmaster@") {
		s.offered = append(s.offered, to)
	}
	switch {
	case strings.HasPrefix(to, "later@"):
		a.Reply = "450 4.2.0 Greylisted"
	case !strings.HasPrefix(to, "ok@"):
		a.Reply = "550 5.1.1 <" + to + ">: Recipient address rejected: the account that you tried to reach at this server does not exist"
	}
	return a
}

// typeServer sends a request in which %q stands for a new pickyServer, and checks which mailboxes that is offered.
func (h shadowHost) typeServer(request string, status int, offered string) (answer string) {
	h.t.Helper()
	var picky pickyServer
	server := &smtptest.Server{Hook: picky.answer}
	if err := server.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(server.Close)
	logged := len(h.output.String())
	answer = string(h.ops.want(status, fmt.Sprintf(request, server.Addr())))
	picky.mu.Lock()
	defer picky.mu.Unlock()
	if got := strings.Join(picky.offered, " "); got != offered {
		h.t.Errorf("%s: offered %q, want %q", request, got, offered)
	}
	for _, address := range picky.offered {
		if shown := answer + h.output.String()[logged:]; strings.Contains(shown, address) {
			h.t.Errorf("%s is in the answer or the log: %s", address, shown)
		}
	}
	if status != http.StatusOK && !strings.Contains(answer, "does not exist") {
		h.t.Errorf("the server's reply is not in %s", answer)
	}
	return answer
}

// deliverTo sends a message, and waits until the history has it.
func (h shadowHost) deliverTo(to string) {
	h.t.Helper()
	count := func() int {
		found, _ := h.site.Parts.SearchMail(h.t.Context(), tracking.Query{Owners: []string{to}})
		return len(found.Mail)
	}
	before := count()
	if got := h.sendFrom(farServer, "in", "x@far.test", to, letterOf("x@far.test")); !strings.HasPrefix(got, "250") {
		h.t.Fatal(got)
	}
	smtptest.Await(h.t, smtptest.Patience, "the message in the history", func() bool { return count() > before })
}

const typeForShop = `PATCH /settings/tenant:shop {"servers":[%q]}`

func startWithShop(t *testing.T, more string) shadowHost {
	h := startProvider(t, newStoreSetting(t)+more)
	h.ops.want(http.StatusOK, `PUT /tenants/shop {"domains":["shop.test","store.test"]}`)
	return h
}

func TestTypedServerAndListedMailboxes(t *testing.T) {
	h := startWithShop(t, "")
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:firm {"add":["ok@firm.test"]}`)
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:shop {"add":["postmaster@shop.test","jörg@shop.test"]}`)
	h.typeServer(typeForShop, http.StatusOK, "")
	for _, c := range []struct {
		added   string
		status  int
		offered string
	}{
		{"kim@shop.test", http.StatusBadRequest, "kim@shop.test"},
		{"ok@store.test", http.StatusOK, "kim@shop.test ok@store.test"},
		{"later@store.test", http.StatusOK, "kim@shop.test later@store.test"},
		{"bo@shop.test", http.StatusOK, "bo@shop.test later@store.test"},
		{"cy@store.test", http.StatusBadRequest, "bo@shop.test cy@store.test"},
	} {
		h.ops.want(http.StatusOK, fmt.Sprintf(`POST /mailboxes/tenant:shop {"add":[%q]}`, c.added))
		h.typeServer(typeForShop, c.status, c.offered)
	}
}

func TestTypedServersErrorNamesThePostmasterThatWouldHelp(t *testing.T) {
	h := startWithShop(t, "")
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:shop {"add":["kim@store.test"]}`)
	if answer := h.typeServer(typeForShop, http.StatusBadRequest, "kim@store.test"); !strings.Contains(answer, "postmaster@shop.test") {
		t.Errorf("got %s", answer)
	}
}

func TestTypedServerGetsOnlyMailboxesThatWillUseIt(t *testing.T) {
	h := startWithShop(t, "")
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:shop {"add":["kim@shop.test","ok@store.test"]}`)
	h.typeServer(`PATCH /settings/store.test {"servers":[%q]}`, http.StatusOK, "ok@store.test")
	h.typeServer(typeForShop, http.StatusBadRequest, "kim@shop.test")
	h.typeServer(`PUT /tenants/shop?force=true {"domains":["new.test","store.test"],"servers":[%q]}`, http.StatusOK, "")
}

func TestNewTLSModeOffersNoMailbox(t *testing.T) {
	h := startWithShop(t, "")
	h.typeServer(`PATCH /settings/shop.test {"servers":[%q]}`, http.StatusOK, "")
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:shop {"add":["kim@shop.test","lee@store.test"]}`)
	h.ops.want(http.StatusOK, `PATCH /settings/tenant:shop {"tls":"may"}`)
}

func TestTypedServerGetsADeliveredMailboxFirst(t *testing.T) {
	h := startWithShop(t, "")
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant:shop {"add":["gone@shop.test","ok@shop.test"]}`)
	h.deliverTo("ok@shop.test")
	h.typeServer(typeForShop, http.StatusOK, "ok@shop.test")
}

func TestTypedServerAndDeliveredMail(t *testing.T) {
	h := startWithShop(t, "")
	h.deliverTo("eve@sub.firm.test")
	h.typeServer(`PATCH /settings/tenant:firm {"servers":[%q]}`, http.StatusBadRequest, "eve@sub.firm.test")

	h.ops.want(http.StatusOK, `PATCH /settings/tenant:shop {"aliases":{"info@shop.test":"kim@shop.test"}}`)
	h.deliverTo("info@shop.test")
	h.deliverTo("Kim+news@shop.test")
	h.typeServer(typeForShop, http.StatusBadRequest, "kim+news@shop.test")

	// The next holder of the domain learns nothing of Kim.
	h.ops.want(http.StatusOK, "DELETE /tenants/shop")
	h.ops.want(http.StatusOK, `PUT /tenants/next {"domains":["shop.test"]}`)
	h.typeServer(`PATCH /settings/tenant:next {"servers":[%q]}`, http.StatusOK, "")
	h.typeServer(`PATCH /settings/shop.test {"servers":[%q]}`, http.StatusOK, "")
}

func TestTypedServerGetsNoHashedAddress(t *testing.T) {
	h := startWithShop(t, "tracking: {addresses: hashed}")
	h.deliverTo("kim@shop.test")
	h.typeServer(typeForShop, http.StatusOK, "")
}

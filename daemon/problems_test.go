package daemon

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/console/backend"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

func (h *smartHost) mailer() *staffMailer {
	return &staffMailer{site: h.site, server: h.server, log: h.log}
}

func TestStatusCommandAndGaugeAgree(t *testing.T) {
	t.Parallel()
	const dead = "antivirus: {engines: [{name: clamav, address: 'unix:/no/such/socket'}]}\n"
	for _, c := range []struct{ more, code, reply, state, headline string }{
		{"shadow: true\n", "shadow_mode", "250", "ok", "Mail is flowing."},
		{dead, "engine_down", "451", "critical", "Mail is waiting, since "},
		{dead + "shadow: true\n", "engine_down", "250", "critical", "Mail is flowing."},
		{dead + "unscannable: tag\n", "engine_down", "250", "critical", "Mail is flowing."},
		{"", "server_down", "451", "critical", "Mail is waiting, since "},
	} {
		h := startHostWith(t, func(dns, remote string) string {
			if c.code == "server_down" {
				remote = smtptest.FreeAddr(t)
			}
			return fmt.Sprintf("hostname: mx.test\nadmin: {address: '127.0.0.1:0'}\nlisteners: [{name: in, address: '127.0.0.1:0'}]\ngreylist: off\n"+
				"thresholds: {reject: 1000}\ndns: {servers: [%q], timeout: 1m}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n", dns, remote) + c.more
		})
		if reply := h.sendFrom("127.0.0.1", "in", "a@x.test", "b@y.test", "Subject: Hello\r\n\r\nHello\r\n"); !strings.Contains(reply, c.reply+" ") {
			t.Errorf("%+v: %s", c, reply)
		}
		if c.reply == "250" { // the transaction is recorded after its reply
			smtptest.Await(t, smtptest.Patience, "the delivery", h.site.HasDelivered)
		}
		h.status.collect(t.Context(), report{isTimed: true})
		if !strings.Contains(callAdmin(h.Proxy, "GET /metrics", "").Body.String(), fmt.Sprintf("sluice_problem{code=%q} 1", c.code)) {
			t.Errorf("%+v: the gauge is not 1", c)
		}
		var s SiteStatus
		err := json.Unmarshal(callAdmin(h.Proxy, "GET /-/status", "").Body.Bytes(), &s)
		if err != nil || s.State != c.state || !strings.HasPrefix(s.Headline, c.headline) || h.site.Status(t.Context()).Flows() != (c.reply == "250") {
			t.Errorf("%+v: %+v, %v", c, s, err)
		}
	}
}

func TestEngineWithOthers(t *testing.T) {
	engines := []config.Engine{{Name: "a", Type: "clamd"}, {Name: "b", Type: "icap"}, {Name: "r", Type: "rspamd"}}
	for _, c := range []struct {
		down, works string
		quorum      int
		want        problem.Severity
	}{{"a", "b", 1, problem.Warning}, {"a", "b", 2, problem.Waiting}, {"a", "r", 1, problem.Waiting}, {"r", "a", 1, problem.Waiting}, {"r", "r", 1, problem.Warning}} {
		if got, _ := judgeEngine(config.Antivirus{Engines: engines, Quorum: c.quorum}, &policy.Level{}, c.down, map[string]bool{c.works: true}); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestEvictions(t *testing.T) {
	var w evictionWatch
	now := time.Now()
	for i, counts := range []map[string]int64{{"a": 7}, {"a": 7}, {"promoted": 9}, nil, {"promoted": 10}, {"promoted": 10}} {
		now = now.Add(2 * evictionShown)
		if w.note(counts, now); (w.problems(now) != nil) != (i == 4) {
			t.Errorf("step %d: %v", i, w.problems(now))
		}
	}
}

func TestListWithoutTestEntry(t *testing.T) {
	h := startForwarding(t, forwardingPlace{more: "dns_lists: [{preset: spamhaus-zen}, {preset: spamhaus-dbl}]\n"})
	lists := h.site.State().Chains.Lists
	smtptest.Await(t, smtptest.Patience, "two problems", func() bool { return len(emptyListProblems(t.Context(), lists)) == 2 })
	if r := lists.Check(t.Context())[1]; r.Works || !strings.Contains(r.Problem, `"test"`) {
		t.Error(r)
	}
}

func TestRejectedNoticeIsShown(t *testing.T) {
	h := startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf("hostname: mx.test\nadmin: {address: '127.0.0.1:0'}\nlisteners: [{address: '127.0.0.1:0'}]\nconsole: {operators: [ops@far.test]}\n"+
			"dns: {servers: [%q], timeout: 1m}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n", dns, remote)
	})
	if m := h.mailer(); !m.sendNotice(t.Context(), "Problem", "") || m.refusal.Load() == nil {
		t.Error("it is tried again, or not shown")
	}
}

func TestWhoGetsSummaries(t *testing.T) {
	h := startForwarding(t, forwardingPlace{more: "    admins: [it@firm.test]\nconsole: {operators: [ops@school.test], summary: true}\n"})
	if err := h.site.Book().Put(t.Context(), settings.Author{Name: "ops"},
		settings.Change{Owner: "tenant:firm", Kind: backend.SummaryKind, Value: "yes"},
		settings.Change{Owner: "tenant:firm", Kind: settings.Admin, Name: "tom@firm.test", Value: "yes"},
		settings.Change{Owner: "tenant:school", Kind: settings.Admin, Name: "it@school.test", Value: "yes"},
	); err != nil {
		t.Fatal(err)
	}
	list := mailboxes.List{Index: h.site.Book().MailboxIndex(), Tenant: "firm", Owns: func(string) bool { return true }}
	plan, err := list.Edit([]mailboxes.Mailbox{{Address: "eve@firm.test", Role: "admin"}, {Address: "hal@firm.test", Role: "helpdesk"}}, nil)
	if err != nil || h.site.Book().PutMailboxes(t.Context(), "ops", plan) != nil {
		t.Fatal("no list:", err)
	}
	if all := h.site.SummaryReaders(); len(all) != 2 || fmt.Sprint(all[0].To(), all[1].Tenant, all[1].To()) != "[ops@school.test]firm[eve@firm.test it@firm.test tom@firm.test]" {
		t.Error(all)
	}
}

func TestChecklistClearsDKIM(t *testing.T) {
	h := startSmartHost(t, fmt.Sprintf("dkim: [{domain: x.test, selector: e, key: %q}]", makeSigningKey(t, signing.RSA)))
	smtptest.Await(t, smtptest.Patience, "the status line", func() bool { return h.hasProblem("does not confirm") })
	h.publishKeys()
	if h.site.CheckRecords(t.Context(), h.site.Policy().TenantOf("x.test"), "x.test"); h.hasProblem("does not confirm") {
		t.Error("the line stays")
	}
}

func TestHostNeedsNoMX(t *testing.T) {
	h := startForwarding(t, forwardingPlace{})
	for domain, want := range map[string]bool{"school.test": true, "mx.school.test": false} {
		if all := h.site.CheckRecords(t.Context(), "school", domain); slices.ContainsFunc(all, func(r backend.DNSRecord) bool { return r.Purpose == "MX" }) != want {
			t.Errorf("%s: %v", domain, all)
		}
	}
}

func TestSeverityGaugeHasTheWorstCause(t *testing.T) {
	s := statusPage{last: problem.Merge([]problem.Problem{
		{Code: problem.ServerDown, Subject: "a"}, {Code: problem.ServerDown, Subject: "b", Severity: problem.Waiting},
		{Code: problem.Spooling, Cause: "server_down b"}, {Code: problem.MemoryShort, Severity: problem.Advice},
		{Code: problem.RouteLost}, {Code: problem.PortShared},
	})}
	var page strings.Builder
	s.writeGauges(&page)
	for code, want := range map[string]int{"feed_old": 0, "spooling": 0, "memory_short": 1, "route_lost": 2, "port_shared": 3, "server_down": 4} {
		if !strings.Contains(page.String(), fmt.Sprintf("sluice_problem_severity{code=%q} %d\n", code, want)) {
			t.Errorf("%s is not %d", code, want)
		}
	}
}

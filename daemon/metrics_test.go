package daemon

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/policy"
	"sluice/stream"
)

// metricsPage is what a program answers to a scrape after some mail, with as many
// kinds of metrics as one process can have.
func metricsPage(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	makeCertificate(t, dir, "a", "a.test", time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))
	makeCertificate(t, dir, "b", "b.test", time.Date(2100, 1, 2, 0, 0, 0, 0, time.UTC))
	src := goodConfig(t, "")
	writeFile(t, src.File, strings.Replace(baseConfig, `{address: "127.0.0.1:0"}]`, `{address: "127.0.0.1:0", tls: {cert: `+dir+`/a.crt, key: `+dir+
		`/a.key, certs: [{cert: `+dir+`/b.crt, key: `+dir+`/b.key}]}}]`, 1)+
		"antivirus: {engines: [{name: clamav, address: \"127.0.0.1:9\"}]}\n")
	p := newTestProgram(t, src)
	defer p.site.State().Setup.Chain.Retire()
	for _, rec := range []*stream.Record{
		{Verdict: stream.NoMessage},
		{ID: "S.1", Verdict: stream.Delivered, Stage: "end", Tagged: true, Rule: "a.b", Tenant: `a "b" \ é`},
		{ID: "S.2", Verdict: stream.Rejected, Stage: "end", Rule: "a.b"},
		{ID: "S.3", Verdict: stream.Delivered, Stage: "end", Rule: "a.b", Shadow: policy.Reject},
	} {
		p.recorder.counts.add(rec)
	}
	answer := httptest.NewRecorder()
	p.adminHandler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	return answer.Body.String()
}

// Each metric is described once, in the words of its reference, and before its first
// series.
func TestMetricsAreDescribed(t *testing.T) {
	page := metricsPage(t)
	for _, m := range metricDocs {
		if !strings.Contains(page, "\n"+m.name) {
			continue // nothing has been counted yet
		}
		head := "# HELP " + m.name + " " + m.help + "\n# TYPE " + m.name + " " + m.kind + "\n" + m.name
		if !strings.Contains(page, head) || strings.Count(page, "# TYPE "+m.name+" ") != 1 {
			t.Errorf("%s is not described once", m.name)
		}
	}
}

// A failed user rule raises the alert for mail that was not scanned.
func TestUserRuleFailureCounted(t *testing.T) {
	tagged := metrics.GetOrCreateCounter(`sluice_tagged_total{rule="literal.gtube"}`)
	errors, unscanned, tags := userErrors.Get(), userUnscanned.Get(), tagged.Get()
	rec := &stream.Record{ID: "S.1", Rule: "literal.gtube", Tagged: true}
	rec.Findings = append(rec.Findings, policy.Finding{Module: "user", Rule: policy.RuleUserFailed}, policy.Finding{Module: "user", Rule: policy.RuleUserFailed})
	new(counts).add(rec)
	if userErrors.Get() != errors+1 || userUnscanned.Get() != unscanned+1 || tagged.Get() != tags+1 {
		t.Errorf("errors %d, unscanned %d, tagged %d; want one more each than %d, %d, %d", userErrors.Get(), userUnscanned.Get(), tagged.Get(), errors, unscanned, tags)
	}
}

// Strangers' attempts to relay must not raise the alert for deferred mail.
func TestUnroutedMailIsNotCountedAsDeferred(t *testing.T) {
	rejected := metrics.GetOrCreateCounter(`sluice_messages_total{verdict="rejected",stage="unrouted"}`)
	before := rejected.Get()
	new(counts).add(&stream.Record{ID: "S.1", Verdict: stream.Deferred, Stage: "unrouted", Rule: stream.RuleNoRoute})
	if got := rejected.Get() - before; got != 1 {
		t.Errorf("counted %d times as rejected", got)
	}
}

// However many tenants and user rules there are, verdicts and Sluice's own rules are counted by name.
func TestTenantsDoNotDisplaceSeries(t *testing.T) {
	var c counts
	t.Cleanup(func() {
		for _, name := range metrics.ListMetricNames() {
			if strings.Contains(name, "crowd") {
				metrics.UnregisterMetric(name)
			}
		}
	})
	want := map[string]uint64{
		`sluice_messages_total{verdict="deferred",stage="crowd"}`:          1,
		`sluice_reject_total{rule="a.b",stage="crowd"}`:                    1,
		`sluice_reject_total{rule="user.crowd0",stage="crowd"}`:            2,
		`sluice_reject_total{rule="other",stage="crowd"}`:                  100,
		`sluice_tenant_messages_total{tenant="crowd0",verdict="rejected"}`: 2,
		`sluice_tenant_messages_total{tenant="other",verdict="rejected"}`:  100,
		`sluice_tenant_messages_total{tenant="other",verdict="deferred"}`:  1,
	}
	before := map[string]uint64{}
	for name := range want {
		before[name] = metrics.GetOrCreateCounter(name).Get()
	}
	for i := range maxSeries + 101 {
		name := fmt.Sprint("crowd", i%(maxSeries+100))
		c.add(&stream.Record{ID: "S.1", Verdict: stream.Rejected, Stage: "crowd", Tenant: name, Rule: "user." + name})
	}
	c.add(&stream.Record{ID: "S.2", Verdict: stream.Deferred, Stage: "crowd", Tenant: "crowd", Rule: "a.b"})
	for name, n := range want {
		if got := metrics.GetOrCreateCounter(name).Get() - before[name]; got != n {
			t.Errorf("%s is %d, want %d", name, got, n)
		}
	}
}

// Every metric the program registers is described, and nothing else is.
func TestMetricDocs(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	var page strings.Builder
	metrics.WritePrometheus(&page, false)
	p.writeGauges(&page)
	found := map[string]bool{}
	for line := range strings.Lines(page.String()) {
		name := line[:strings.IndexAny(line, "{ ")]
		for _, suffix := range []string{"_bucket", "_sum", "_count"} {
			name = strings.TrimSuffix(name, suffix)
		}
		if strings.HasPrefix(name, "sluice_") {
			found[name] = true
		}
	}
	described := map[string]bool{}
	for _, m := range metricDocs {
		described[m.name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if !described[name] {
			t.Errorf("%s has no line in metricDocs", name)
		}
	}
	// These are made when they are first counted.
	later := []string{
		"sluice_messages_total", "sluice_reject_total", "sluice_shadow_would_reject_total",
		"sluice_tls_sessions_total", "sluice_upstream_dial_total", "sluice_tls_cert_expiry_timestamp_seconds", "sluice_tls_cert_lifetime_seconds",
		"sluice_cluster_snapshots_total", "sluice_scan_seconds", "sluice_signature_age_seconds",
		"sluice_dnsbl_off", "sluice_dnsbl_queries_total", "sluice_notes_total", "sluice_tenant_messages_total", "sluice_tagged_total",
		"sluice_feed_age_seconds", "sluice_fingerprint_reports_total", "sluice_store_failing", "sluice_store_requests_total",
		"sluice_spool_oldest_seconds", "sluice_spool_route_down", "sluice_spool_stranded", "sluice_spool_waiting", // see TestSpoolGauges
		"sluice_module_failures_total", "sluice_module_memory_bytes_in_use", "sluice_module_seconds", "sluice_module_workers", // see TestPluginsInProgram
		"sluice_llm_paused", "sluice_llm_request_seconds", "sluice_llm_requests_left", "sluice_llm_requests_total", "sluice_llm_tokens_total", "sluice_llm_unasked_total", // see TestAFailingModel…
		"sluice_directories", "sluice_directories_failing",
		"sluice_store_in_doubt",                                                                                                                                // see TestEmptyAndEmptiedFolder
		"sluice_link_list_age_seconds", "sluice_link_list_entries", "sluice_link_list_failing", "sluice_link_list_stale", "sluice_link_list_unchanged_seconds", // see TestLinkListProblems
	}
	for _, name := range slices.Sorted(maps.Keys(described)) {
		if !found[name] && !slices.Contains(later, name) && !strings.HasPrefix(name, "sluice_vault_") { // see TestVaultFollowsReloads
			t.Errorf("%s is described but not there", name)
		}
	}
}

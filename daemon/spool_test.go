package daemon

import (
	"errors"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/policy/problem"
	"sluice/quarantine/vault/spool"
	"sluice/stream/upstream"
	"sluice/tracking/flow"
)

func TestSpoolGauges(t *testing.T) {
	var page strings.Builder
	since := time.Now().Add(-100 * time.Hour)
	writeSpoolGauges(&page, spool.Status{Waiting: 3, Stranded: 1, Oldest: since, Down: []spool.Outage{{Route: "a", Spooling: true}, {Route: "b"}}})
	for _, want := range []string{"sluice_spool_waiting 3\n", "sluice_spool_stranded 1\n", "sluice_spool_oldest_seconds 36", `sluice_spool_route_down{route="a"} 1`} {
		if !strings.Contains(page.String(), want) || strings.Contains(page.String(), `"b"`) {
			t.Errorf("want %q in\n%s", want, &page)
		}
	}
}

func TestSpoolProblems(t *testing.T) {
	at := time.Date(2026, 12, 25, 12, 0, 0, 0, time.UTC)
	servers := []policy.Server{{Address: "mx.test:25"}}
	settings, err := policy.New(policy.Settings{Routes: []policy.Route{
		{Name: "a", Domains: []string{"a.test"}, Servers: servers}, {Name: "b", Domains: []string{"b.test"}, Servers: servers},
	}})
	if err != nil {
		t.Fatal(err)
	}
	for want, status := range map[string]spool.Status{
		"of the routes a, b answers": {Down: []spool.Outage{{Route: "a", Since: at, Spooling: true}, {Route: "b", Since: at, Spooling: true}}},
		"":                           {Down: []spool.Outage{{Route: "a", Since: at}}},
		"is spooled. This began at 25 December 12:00 UTC":  {Down: []spool.Outage{{Route: "a", Since: at, Spooling: true}}},
		"7 in all, the oldest since 25 December 12:00 UTC": {Waiting: 7, Oldest: at},
		"another tenant. 2 in all":                         {Stranded: 2},
		"else is needed. Messages that wait here: 7":       {Waiting: 7, Oldest: at, Down: []spool.Outage{{Route: "a", Since: at, Spooling: true}}},
		"cannot be listed":                                 {Err: errors.New("no answer")},
	} {
		if got, _ := spoolProblems(status, flow.New(flow.Config{}).Routes(settings), nil); len(got) != min(len(want), 1) || want != "" && !strings.Contains(got[0].What+". "+got[0].Remedy, want) {
			t.Errorf("%+v, want %q", got, want)
		}
	}
}

func TestSpoolingFollowsFromItsServer(t *testing.T) {
	settings, err := policy.New(policy.Settings{Routes: []policy.Route{{Name: "a", Domains: []string{"a.test"}, Servers: []policy.Server{{Address: "mx.test:25"}}}}})
	if err != nil {
		t.Fatal(err)
	}
	routes, now := flow.New(flow.Config{}).Routes(settings), time.Now()
	servers := routes.ListServers([]upstream.ServerState{{Route: "a", Address: "mx.test:25", Since: now}})
	var r report
	r.Problems, _ = spoolProblems(spool.Status{Down: []spool.Outage{{Route: "a", Since: now, Spooling: true}}}, routes, servers)
	reportServer(&r, servers[0], "", routes)
	all := problem.Present(problem.Merge(r.Problems), now)
	if len(all) != 2 || all[0].Code != problem.ServerDown || all[0].Outage() != all[1].Outage() || !strings.Contains(all[0].Remedy, "stored here") {
		t.Errorf("%+v", all)
	}
}

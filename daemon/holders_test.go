package daemon

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/config"
	"sluice/daemon/site"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

// runWithoutSpool starts the services of a program but its spool, which needs a real server.
func runWithoutSpool(t *testing.T, source config.Source) (p *Proxy, stop func()) {
	p = newTestProgram(t, source)
	for i, r := range p.services {
		if r.name == "spool" {
			p.services[i].service = service{}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		p.stopServices()
	})
	t.Cleanup(stop)
	p.enter(ctx, &running, func(err error) { t.Error(err) })
	return p, stop
}

func TestStrandedMailIsNamed(t *testing.T) {
	smtptest.Long(t)
	disk := storeSecret + "stores: [{name: a, url: \"file://" + t.TempDir() + "\"}]\n"
	key := "vault: {key: " + vaultKeyFile(t) + "}\n"
	file := func(school, firm string) string {
		return `  - {domains: [school.test, club.test, firm.test], servers: [{address: "127.0.0.1:9"}]}` + "\n" + disk +
			"tenants: [{name: school, domains: [" + school + "]}, {name: firm, domains: [" + firm + "]}]\n"
	}
	source := goodConfig(t, file("school.test, club.test", "firm.test")+key)
	p, stop := runWithoutSpool(t, source)
	for shelf, mailbox := range map[vault.Shelf]string{vault.Waiting: "kim@club.test", vault.Held: "ann@school.test"} {
		w := p.shelving.vault.Begin(shelf)
		io.WriteString(w, "Subject: hello\r\n\r\n")
		if _, err := w.Commit(t.Context(), vault.Card{Tenant: "school", Mailbox: mailbox}); err != nil {
			t.Fatal(err)
		}
	}
	moved := file("school.test", "firm.test, club.test")
	writeFile(t, source.File, baseConfig+moved+key)
	const move, stranded = "club.test has moved from the tenant school to the tenant firm", "Mail for club.test is stranded in the vault: 1 waiting, 0 quarantined"
	for range 2 { // it changes nothing
		r, err := site.Rehearse(t.Context(), mustLoad(t, source), p.stores.Stores())
		if err != nil {
			t.Fatal(err)
		}
		if all := r.Effects(t.Context(), p.shelving.vault); len(all) != 2 || !strings.Contains(all[0].Text, move) || !strings.Contains(all[1].Text, stranded) || all[1].Works {
			t.Errorf("beforehand: %v", all)
		}
	}
	if report, err := p.reload(); err != nil || !strings.Contains(report, move) || !strings.Contains(report, stranded) {
		t.Errorf("the reload: %q, %v", report, err)
	}
	if report, _ := p.reload(); strings.Contains(report, "club.test") {
		t.Errorf("the next reload: %q", report)
	}

	stop()
	p, _ = runWithoutSpool(t, goodConfig(t, moved))
	for i, r := range p.services {
		for began := time.Now(); r.name == "vault" && !strings.Contains(fmt.Sprint(p.services[i].problems()), sayMailLeft); time.Sleep(10 * time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatal("nobody is told of the waiting mail once the vault is turned off")
			}
		}
	}
}

package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	adminRoute   = regexp.MustCompile(`mux\.Handle(?:Func)?\("(?:(\w+) )?(/[^"]*)"`)
	consoleRoute = regexp.MustCompile(`Method: "(\w+)", Path: "(/[^"]*)"`)
)

// listAdminRoutes returns the requests, such as "GET /livez", that the source serves at the admin address.
func listAdminRoutes(t *testing.T) (routes []string) {
	t.Helper()
	add := func(files string, route *regexp.Regexp, prefixes ...string) {
		for _, name := range must(filepath.Glob(files)) {
			for _, m := range route.FindAllStringSubmatch(string(must(os.ReadFile(name))), -1) {
				for _, prefix := range prefixes {
					routes = append(routes, cmp.Or(m[1], "POST")+" "+prefix+m[2])
				}
			}
		}
	}
	add("../daemon/*.go", adminRoute, "")
	add("../console/internal/*/*.go", consoleRoute, "", "/api/v1", "/-/api/v1")
	if !slices.Contains(routes, "POST /-/reload") || !slices.Contains(routes, "DELETE /-/api/v1/vault/{mailbox}") {
		t.Fatalf("routes are missing in %q", routes)
	}
	return routes
}

// requestScript sends each line of its input as a request to the address $1, and prints the answers.
const requestScript = `while read -r request; do
	exec 3<>"/dev/tcp/$1/8025"
	printf '%s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$request" >&3
	printf '\n>>> %s\n' "$request"
	cat <&3
done`

// closingScript leaves before the answer comes. The kernel then lists its socket as root's.
const closingScript = `for i in {1..20}; do
	printf 'POST /-/lists?list=block&entry=closed.test HTTP/1.0\r\nHost: localhost\r\n\r\n' >"/dev/tcp/$1/8025"
done`

// checkOtherAccounts lets the account of a web server try the admin address, at a host that setup has made.
func (w *week) checkOtherAccounts() {
	const asWebServer = "runuser -u www-data -- "
	// This adds IPv6. It takes two steps, as the old process holds its port during a live upgrade.
	w.replaceProcess(`sed -i 's/"127.0.0.1:8025"/":8026"/' /etc/sluice/sluice.yaml; systemctl kill --kill-whom=main --signal USR2 sluice`)
	w.replaceProcess(`sed -i 's/":8026"/":8025"/' /etc/sluice/sluice.yaml; systemctl kill --kill-whom=main --signal USR2 sluice`)
	w.write("/srv/request", requestScript)
	w.write("/srv/close", closingScript)
	w.run("chmod 644 /srv/request /srv/close")

	const mailbox = "ann@example.test"
	fill := strings.NewReplacer("{$}", "", "{id}", messageID.FindString(w.run("sluice trace")), "{mailbox}", mailbox, "{owner}", mailbox, "{", "", "}", "")
	routes, requests := listAdminRoutes(w.t), ""
	for _, route := range routes {
		requests += fmt.Sprintf("%s?as=spam&by=%s&rcpt=%[2]s\n", fill.Replace(route), mailbox)
	}
	const showState = "sluice settings export; sluice list show; sluice trace"
	before := w.run(showState)
	for _, host := range []string{"127.0.0.1", "::1"} {
		w.run(asWebServer + "bash -e /srv/close " + host)
		answers := strings.Split(w.answer(asWebServer+"bash -e /srv/request "+host, requests), "\n>>> ")[1:]
		for i, route := range routes {
			_, answer, _ := strings.Cut(answers[i], "\n")
			want := "HTTP/1.0 404"
			if slices.Contains([]string{"GET /livez", "GET /readyz", "GET /metrics", "GET /limits", "GET /-/status"}, route) {
				want = "HTTP/1.0 200"
			} else if strings.Contains(route, " /-/") {
				want = `the account "www-data" may not`
			}
			if !strings.Contains(answer, want) || regexp.MustCompile(`\w@\w`).MatchString(answer) {
				w.t.Errorf("%s at %s: want %q and no address, got:\n%s", route, host, want, answer)
			}
		}
		w.want(w.answer("bash /srv/request "+host, "GET /-/api/v1/mail\n"), mailbox)
	}
	if after := w.run(showState); after != before {
		w.t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}

	w.want(w.run(asWebServer+"sluice status || :"), "Last hour:")
	w.want(w.run("! "+asWebServer+"sluice console"), "sudo", "@sluice-keys")
	w.run("gpasswd --add www-data sluice-keys; " + asWebServer + "sluice list add block pest.test")
	w.awaitLog(`"ok":true,"account":"www-data"`, 1)
	w.run("gpasswd --delete www-data sluice-keys; ! " + asWebServer + "sluice list remove pest.test")
	w.run("systemctl reload sluice")
}

package daemon

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// joinEach returns n texts with commas between them, each with its number for "#".
func joinEach(n int, text string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(text, "#", fmt.Sprint(i))
	}
	return strings.Join(all, ",")
}

// countAllocated returns the bytes that f allocates. They grow as its work does, and do not depend on the machine's load.
func countAllocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// openShop returns the admin of a tenant.
func openShop(t *testing.T) consoleUser {
	p := newTestProgram(t, goodConfig(t, `  - {name: customers, servers: [{address: "127.0.0.1:9"}]}
provision: {route: customers}
may: {admins: [lists, settings, aliases, people, servers, mailboxes, outgoing]}
stores: [{name: a, url: "file://`+t.TempDir()+`"}]
`+storeSecret))
	startServices(t, p)
	signIn(t, p, "operator", "").want(http.StatusOK, `PUT /tenants/shop {"domains": ["s.test"], "admins": ["it@s.test"]}`)
	return signIn(t, p, "user", "it@s.test")
}

const patchShop = "PATCH /settings/tenant:shop?force=true "

func TestCostsGrowInProportion(t *testing.T) {
	smtptest.Slow(t)
	for name, requests := range map[string]func(n int) []string{
		"aliases": func(n int) []string {
			same := patchShop + `{"aliases": {` + joinEach(n, `"a#@s.test": "u#@s.test"`) + `}}`
			return []string{same, same, strings.ReplaceAll(same, `"u`, `"v`), "GET /changes", patchShop + `{"aliases": null}`}
		},
		"aliases of the visitor": func(n int) []string {
			return []string{patchShop + `{"aliases": {` + joinEach(n, `"a#@s.test": "it@s.test"`) + `}}`, "GET /mail", "GET /quarantine", "GET /changes"}
		},
		"helpdesk": func(n int) []string {
			same := patchShop + `{"helpdesk": [` + joinEach(n, `"h#@s.test"`) + `]}`
			return []string{same, same, patchShop + `{"aliases": {` + joinEach(n, `"h#@s.test": "u#@s.test"`) + `}}`, patchShop + `{"aliases": null}`,
				`PUT /mailboxes/tenant:shop {"mailboxes": [` + joinEach(n, `{"address": "u#@s.test", "addresses": ["h#@s.test"]}`) + `]}`}
		},
		"lists": func(n int) []string {
			add := `POST /lists/tenant:shop {"add": {"block": [` + joinEach(n, `"d#.test"`) + `]}}`
			return []string{add, add, strings.Replace(add, "add", "remove", 1)}
		},
	} {
		var costs [2][]uint64
		for i, n := range []int{200, 2000} {
			it := openShop(t)
			for _, request := range requests(n) {
				costs[i] = append(costs[i], countAllocated(func() { it.want(http.StatusOK, request) }))
			}
		}
		for i := range costs[0] {
			if costs[1][i] > 20*costs[0][i] { // slices and maps grow in steps; the square would be 100
				t.Errorf("%s, request %d: %d bytes for 200, %d for 2,000", name, i+1, costs[0][i], costs[1][i])
			}
		}
	}
}

func TestRemovingDomainsCostsInProportion(t *testing.T) {
	smtptest.Long(t)
	var costs []uint64
	for _, n := range []int{50, 500} {
		it := openShop(t)
		operator := signIn(t, it.p, "operator", "")
		operator.want(http.StatusOK, patchShop+`{"domains": ["s.test", `+joinEach(n, `"d#.test"`)+`]}`)
		it.want(http.StatusOK, patchShop+`{"helpdesk": [`+joinEach(n, `"a@d#.test", "b@d#.test", "c@d#.test"`)+`]}`)
		costs = append(costs, countAllocated(func() { operator.want(http.StatusOK, patchShop+`{"domains": ["s.test"]}`) }))
	}
	if costs[1] > 20*costs[0] {
		t.Errorf("%d bytes for 50 domains, %d for 500", costs[0], costs[1])
	}
}

// A countedBody knows how much of it was read.
type countedBody struct {
	io.Reader
	read int
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	b.read += n
	return n, err
}

func TestLargestRequestsAreRefusedEarly(t *testing.T) {
	smtptest.Long(t)
	smtptest.Unraced(t, "the detector changes what is allocated")
	const mib = 1 << 20
	fill := func(head, entry, tail string, size int) string {
		return head + strings.Repeat(entry, (size-len(head)-len(tail))/len(entry)) + tail
	}
	it := openShop(t)
	const put, post = "PUT /mailboxes/tenant:shop ", "POST /mailboxes/tenant:shop "
	var chain []string
	for i := range 40 {
		chain = append(chain, fmt.Sprintf(`"a%d@s.test": "a%d+x@s.test"`, i, i+1))
	}
	for _, c := range []struct {
		request, says   string
		read, allocated int // at most, in MiB
	}{
		{put + fill(`{"mailboxes": [`, `{},`, `{}]}`, 16*mib), "not a mail address", 2, 8},
		{post + fill(`{"remove": [`, `"",`, `""]}`, 16*mib), "not a mail address", 2, 8},
		{put + fill(`{"mailboxes": [`, `"a@s.test",`, `""]}`, 16*mib), "250,000 addresses", 4, 250},
		{post + fill(`{"add": [`, `{"address": "a@s.test", "role": "admin"},`, `""]}`, 16*mib), "10000 mailboxes with a role", 2, 50},
		{put + fill(`{"mailboxes": [{"addresses": [`, `"",`, `""]}]}`, 16*mib), "1000 additional addresses", 16, 100},
		{put + `{"mailboxes": [], "mailboxes": []}`, "not the JSON", 1, 8},
		{put + `{"mailboxes": ["a@s.test"`, "not the JSON", 1, 8},
		{put + `{"mailboxes": [{"role": 1}]}`, "mailboxes.role", 1, 8},
		{patchShop + fill(`{"protected_names": [`, `{},`, `{}]}`, mib), "64 KiB", 1, 100},
		{patchShop + fill(`{"servers": [`, `"127.0.0.1:9",`, `""]}`, mib), "20 servers", 1, 50},
		{patchShop + `{"aliases": {` + strings.Join(chain, ",") + `}}`, "32 other aliases", 1, 8},
		{"POST /lists/tenant:shop " + fill(`{"remove": {"block": [`, `"a.t",`, `"a.t"]}}`, mib), "100,000 entries", 1, 100},
		{"POST /lists/tenant:shop " + fill(`{"remove": {"block": [`, `"a",`, `"a"]}}`, mib), "Not an entry", 1, 50},
		{"GET /quarantine?q=" + strings.Repeat("a+", 2100) + " ", "4 KiB", 1, 8},
	} {
		parts := strings.SplitN(c.request, " ", 3)
		body, out := &countedBody{Reader: strings.NewReader(parts[2])}, httptest.NewRecorder()
		r := httptest.NewRequest(parts[0], "/api/v1"+parts[1], body)
		r.Header.Set(it.field, it.text)
		allocated := countAllocated(func() { it.p.console.ServeHTTP(out, r) })
		if out.Code != http.StatusBadRequest || !strings.Contains(out.Body.String(), c.says) || body.read > c.read*mib || allocated > uint64(c.allocated*mib) {
			t.Errorf("%.70s: %d %.100s, after reading %d MiB and allocating %d", c.request, out.Code, out.Body, body.read/mib, allocated/mib)
		}
	}
}

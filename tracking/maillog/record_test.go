package maillog

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config"
	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

func path(t testing.TB, text string) wire.Path {
	t.Helper()
	p, err := wire.ParsePath(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// testRecord has a canary in every place where an address can stand.
func testRecord(t testing.TB) *stream.Record {
	return &stream.Record{
		Session: "4F4HGT0NQ0Y68", ID: "4F4HGT0NQ0Y68.1", Config: "bde1bac2ae74",
		Time: time.Date(2026, 11, 21, 20, 1, 2, 345678000, time.UTC),
		Peer: netip.MustParseAddrPort("[2001:db8:1:2::3]:4567"), Helo: "canary.from@evil.test\r\n{\"x\":1}", TLS: "TLS 1.3 TLS_AES_128_GCM_SHA256",
		From:   path(t, "Canary.From@Sender.test"),
		Author: policy.Author{Address: policy.Mailbox{Local: "canary.author", Domain: "sender.test"}},
		Recipients: []stream.RecordRecipient{
			{To: path(t, "canary.to@y.test"), Code: 250},
			{To: path(t, `"canary to"@y.test`), Code: 550, Verdict: stream.RefusedByServer},
		},
		Size: 12345, Verdict: stream.Delivered, Stage: "end", Score: 1.5,
		Findings: []policy.Finding{
			{Module: "headers", Rule: "headers.no_date", Score: 1.5},
			{Module: "literal", Rule: "literal.gtube", Detail: "x", Place: "2/1", File: "Canary.zip/Canary, 2.PDF"},
		},
		Shadow: policy.Reject, Forecast: policy.Forecast{Action: policy.Reject, Rule: "literal.gtube"}, Rule: "literal.gtube", Code: 250, Enhanced: "2.0.0",
		Route: "y.test", Upstream: "192.0.2.7:25",
		Reply:   "OK <canary.to@y.test> \"canary to\"@y.test CANARY.TO see http://x/?a=canary.to%40y.test queued as 4F5G \x1b[31m\x00\xff",
		Connect: 1500 * time.Microsecond, Scan: time.Millisecond, Server: 20 * time.Millisecond, Own: 250 * time.Microsecond, Total: 23 * time.Millisecond,
	}
}

// lineOf returns what a recorder writes of rec.
func lineOf(t testing.TB, format string, c config.Privacy, rec *stream.Record) string {
	t.Helper()
	var out bytes.Buffer
	ring := NewRing(&out)
	r := New(ring, config.Log{Format: format, SyslogName: "sluice", Level: "error"}, nil) // which is for other lines
	r.pod, r.pid = "pod-1", "42"
	r.SetPrivacy(c)
	r.Record(rec)
	ring.Close(time.Minute)
	return out.String()
}

func TestMessageLine(t *testing.T) {
	key := config.Privacy{Level: "pseudonym", ClientIP: "full", Key: "0123456789abcdef"}
	got := lineOf(t, "json", key, testRecord(t))
	var parsed map[string]any
	if err := json.Unmarshal([]byte(got), &parsed); err != nil {
		t.Fatalf("%v\n%s", err, got)
	}
	want := `{"time":"2026-11-21T20:01:02.345678Z","level":"INFO","msg":"message",` +
		`"id":"4F4HGT0NQ0Y68.1","session":"4F4HGT0NQ0Y68","pod":"pod-1","config":"bde1bac2ae74",` +
		`"peer":"[2001:db8:1:2::3]:4567","helo":"[address]\\r\\n{\"x\":1}","tls":"TLS 1.3 TLS_AES_128_GCM_SHA256",` +
		`"from":"HASH","rcpts":[{"to":"HASH","code":250},{"to":"HASH","code":550,"verdict":"refused_by_server"}],"size":12345,` +
		`"verdict":"delivered","stage":"end","rule":"literal.gtube","score":1.5,"rules":[{"rule":"literal.gtube","file":"*.pdf","place":"2/1","detail":"x"},{"rule":"headers.no_date","score":1.5}],"shadow":"reject","forecast":"reject","forecast_rule":"literal.gtube",` +
		`"route":"y.test","upstream":"192.0.2.7:25",` +
		`"upstream_reply":"OK <[address]> [address] [address] see [address] queued as 4F5G \\x1b[31m\\x00\\xff","upstream_id":"4F5G",` +
		`"code":250,"enhanced":"2.0.0","delays":{"connect":1.500,"scan":1,"upstream":20,"own":0.250,"total":23}}` + "\n"
	hashes := regexp.MustCompile(`"(from|to)":"[0-9a-z]{16}"`)
	if got := hashes.ReplaceAllString(got, `"$1":"HASH"`); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	got = lineOf(t, "logfmt", key, testRecord(t))
	want = `time=2026-11-21T20:01:02.345Z level=INFO msg=message id=4F4HGT0NQ0Y68.1 session=4F4HGT0NQ0Y68 pod=pod-1 config=bde1bac2ae74 ` +
		`peer=[2001:db8:1:2::3]:4567 helo="[address]\\r\\n{\"x\":1}" tls="TLS 1.3 TLS_AES_128_GCM_SHA256" ` +
		`from=HASH rcpts=HASH:250,HASH:550:refused_by_server size=12345 verdict=delivered stage=end rule=literal.gtube score=1.5 rules="literal.gtube *.pdf in 2/1 (x),headers.no_date +1.5" shadow=reject forecast=reject forecast_rule=literal.gtube ` +
		`route=y.test upstream=192.0.2.7:25 ` +
		`upstream_reply="OK <[address]> [address] [address] see [address] queued as 4F5G \\x1b[31m\\x00\\xff" upstream_id=4F5G ` +
		`code=250 enhanced=2.0.0 delays.connect=1.500 delays.scan=1 delays.upstream=20 delays.own=0.250 delays.total=23` + "\n"
	hashes = regexp.MustCompile(`(from=|rcpts=|,)[0-9a-z]{16}\b`)
	if got := hashes.ReplaceAllString(got, `${1}HASH`); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestFormsOfValues(t *testing.T) {
	rec := &stream.Record{
		ID: "S.1", Helo: "a\x00b", Tenant: "Süd", Score: 0.00001, Reply: "a\U000e0001",
		Engines: []filter.EngineVote{{Name: "a,b", Result: "clean", Took: time.Second}, {Name: "c", Result: "infected", Detail: "<d>"}},
		Findings: []policy.Finding{
			{Rule: "a.b", Score: -0.5, Detail: "c,\x1b\xff"}, {Module: "d", Rule: "d.failed"}, {Module: "e", Rule: "e.failed"},
		},
	}
	for format, wanted := range map[string][]string{
		"json": {
			`"tenant":"Süd"`, `"helo":"a\\x00b"`, `"rcpts":[],`, `"score":0.00001,`, `{"rule":"a.b","score":-0.5,"detail":"c,\u001b\ufffd"}`,
			`"engines":[{"name":"a,b","result":"clean","ms":1000},{"name":"c","result":"infected","ms":0,"detail":"<d>"}],"unscanned":["d","e"]`,
		},
		"logfmt": {
			` tenant="Süd" `, ` helo="a\\x00b" `, ` rcpts="" `, ` score=0.00001 `, ` rules="a.b -0.5 (c\\x2c\\x1b\\xff),d.failed,e.failed" `,
			` engines="a\\x2cb:clean:1000,c:infected:0" unscanned=d,e `, " upstream_reply=\"a\ufffd\" ",
		},
	} {
		got := lineOf(t, format, config.Privacy{Level: "full"}, rec)
		if format == "json" { // Go 1.27 no longer escapes this character, which is the same JSON
			got = strings.ReplaceAll(got, "\ufffd", `\ufffd`)
		}
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("no %s in\n%s", want, got)
			}
		}
	}
}

func TestSessionLine(t *testing.T) {
	rec := &stream.Record{
		Session: "S", Config: "c", Time: time.Date(2026, 11, 21, 20, 1, 2, 0, time.UTC), Peer: netip.MustParseAddrPort("192.0.2.9:4567"),
		Helo: "me", Verdict: stream.NoMessage, Stage: "connect", Total: time.Second,
	}
	got := lineOf(t, "json", config.Privacy{Level: "pseudonym", ClientIP: "net"}, rec)
	want := `{"time":"2026-11-21T20:01:02Z","level":"INFO","msg":"session","session":"S","pod":"pod-1","config":"c","peer":"192.0.2.0/24","helo":"me",` +
		`"verdict":"nomessage","stage":"connect","delays":{"connect":0,"scan":0,"upstream":0,"own":0,"total":1000}}` + "\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// The line has the message's outcome, in every format.
func TestTaggedAndRejectedLines(t *testing.T) {
	rec := testRecord(t)
	rec.Shadow, rec.Tagged = policy.Deliver, true
	for format, want := range map[string]string{"json": `"score":1.5,"tagged":true,"rules"`, "logfmt": " score=1.5 tagged=true rules="} {
		if got := lineOf(t, format, config.Privacy{Level: "none"}, rec); !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
	// A RCPT that could not be parsed has no recipient.
	rec.Recipients = append(rec.Recipients, stream.RecordRecipient{Code: 555})
	if got, want := lineOf(t, "json", config.Privacy{Level: "pseudonym"}, rec), `,{"code":555}],`; !strings.Contains(got, want) {
		t.Errorf("no %q in\n%s", want, got)
	}
}

// A recipient's verdict is logged with the recipient if it differs from the
// message's.
func TestEachRecipientsLine(t *testing.T) {
	type recipients = []stream.RecordRecipient
	for name, c := range map[string]struct {
		verdict stream.Verdict
		rule    string
		code    int
		reply   string
		to      recipients
		json    string
		logfmt  string
		postfix []string
	}{
		"delivered to some": {
			stream.Delivered, "", 250, "queued as A",
			recipients{{Code: 250}, {Code: 250, Verdict: stream.Quarantined, Rule: "a.b"}, {Code: 250, Verdict: stream.Delivered, Rule: "a.c"}, {Code: 550, Verdict: stream.Rejected, Rule: "list.block"}, {Code: 452, Verdict: stream.Deferred}},
			`[{"code":250},{"code":250,"verdict":"quarantined","rule":"a.b"},{"code":250,"verdict":"delivered","rule":"a.c"},{"code":550,"verdict":"rejected","rule":"list.block"},{"code":452,"verdict":"deferred"}]`,
			":250,:250:quarantined:a.b,:250:delivered:a.c,:550:rejected:list.block,:452:deferred",
			[]string{
				"relay=server dsn=2.0.0, status=sent (queued as A)", "relay=none dsn=2.0.0, status=sent (quarantined by a.b)",
				"relay=server dsn=2.0.0, status=sent (delivered by a.c)",
				"reject: RCPT 550 5.0.0 Refused: list.block", "reject: RCPT 452 4.0.0 Refused: deferred",
			},
		},
		"one would refuse it": {
			stream.Deferred, "smtp.split", 451, "",
			recipients{{Code: 250}, {Code: 250, Verdict: stream.Rejected, Rule: "a.b"}},
			`[{"code":250},{"code":250,"verdict":"rejected","rule":"a.b"}]`,
			":250,:250:rejected:a.b",
			[]string{"reject: DATA 451 4.5.3 Refused: smtp.split", "reject: DATA 451 4.5.3 Refused: a.b"},
		},
		"an LMTP server took it for one": {
			stream.Deferred, "smtp.split", 451, "over quota",
			recipients{{Code: 250, Verdict: stream.Delivered}, {Code: 250, Verdict: stream.RefusedByServer}},
			`[{"code":250,"verdict":"delivered"},{"code":250,"verdict":"refused_by_server"}]`,
			":250:delivered,:250:refused_by_server",
			[]string{"relay=server dsn=2.0.0, status=sent (delivered)", "relay=server dsn=4.5.3, status=deferred (refused_by_server)"},
		},
	} {
		rec := &stream.Record{ID: "S.1", Verdict: c.verdict, Rule: c.rule, Code: c.code, Enhanced: "2.0.0", Reply: c.reply, Upstream: "server", Stage: "end", Recipients: c.to}
		if c.code == 451 {
			rec.Enhanced = "4.5.3"
		}
		quiet := config.Privacy{Level: "none"}
		if got := lineOf(t, "json", quiet, rec); !strings.Contains(got, `"rcpts":`+c.json) {
			t.Errorf("%s: no %s in\n%s", name, c.json, got)
		}
		if got := lineOf(t, "logfmt", quiet, rec); !strings.Contains(got, " rcpts="+c.logfmt+" ") {
			t.Errorf("%s: no %s in\n%s", name, c.logfmt, got)
		}
		var got []string
		for _, m := range regexp.MustCompile(`(relay=\S+|reject: \w+)(?:, delay=.*/0.00,| from \S+) (.*?)(?:; from=.*)?\n`).FindAllStringSubmatch(lineOf(t, "postfix", quiet, rec), -1) {
			got = append(got, m[1]+" "+m[2])
		}
		if !slices.Equal(got, c.postfix) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.postfix)
		}
	}
}

// I6: no address of the envelope is in any line, whatever the settings.
func TestI6NoAddressInAnyLine(t *testing.T) {
	for _, format := range []string{"json", "logfmt", "postfix"} {
		for _, level := range []string{"pseudonym", "domain", "none"} {
			for _, ip := range []string{"full", "net", "none"} {
				rec := testRecord(t)
				got := strings.ToLower(lineOf(t, format, config.Privacy{Level: level, ClientIP: ip}, rec))
				if strings.Contains(got, "canary") {
					t.Errorf("%s, %s: an address in\n%s", format, level, got)
				}
				if level != "domain" && strings.Contains(got, "sender.test") {
					t.Errorf("%s, %s: a sender's domain in\n%s", format, level, got)
				}
				if full := strings.Contains(got, "2001:db8:1:2::3"); full != (ip == "full") {
					t.Errorf("%s, client_ip %s:\n%s", format, ip, got)
				}
			}
		}
	}
}

// At level full, lines have everything: addresses, also those in servers' replies, and
// the names of files.
func TestFullLines(t *testing.T) {
	for format, want := range map[string][]string{
		"json":    {`"from":"Canary.From@sender.test"`, `"to":"canary.to@y.test"`, `"upstream_reply":"OK <canary.to@y.test>`, `"file":"Canary.zip/Canary, 2.PDF"`},
		"logfmt":  {` from=Canary.From@sender.test `, ` rcpts="canary.to@y.test:250,`, `literal.gtube Canary.zip/Canary\\x2c 2.PDF in 2/1 (x)`},
		"postfix": {`from=<Canary.From@sender.test>`, `to=<canary.to@y.test>`, `status=sent (OK <canary.to@y.test>`},
	} {
		got := lineOf(t, format, config.Privacy{Level: "full"}, testRecord(t))
		for _, text := range want {
			if !strings.Contains(got, text) {
				t.Errorf("%s: no %s in\n%s", format, text, got)
			}
		}
	}
}

// An address has the same pseudonym in any case of letters, and another one under another key.
func TestPseudonyms(t *testing.T) {
	a := NewPrivacy(config.Privacy{Level: "pseudonym", Key: "0123456789abcdef"}, nil)
	b := NewPrivacy(config.Privacy{Level: "pseudonym"}, []byte(rand.Text()))
	domain := NewPrivacy(config.Privacy{Level: "domain", Key: "0123456789abcdef"}, nil)
	get := func(p *Privacy, text string) string { return string(p.AppendAddress(nil, path(t, text))) }
	if get(a, "User@Y.test") != get(a, "user@y.test") || get(a, "ÜSER@y.test") != get(a, "üser@y.test") {
		t.Error("case makes a difference")
	}
	if get(a, "user@y.test") == get(a, "user@z.test") || get(a, "user@y.test") == get(b, "user@y.test") {
		t.Error("different addresses or keys, one pseudonym")
	}
	if got, want := get(domain, "User@Y.test"), get(a, "user@y.test")+"@y.test"; got != want {
		t.Errorf("level domain: %s, want %s", got, want)
	}
	if got := string(a.AppendAddress(nil, wire.Path{})); got != "<>" {
		t.Errorf("null path: %s", got)
	}
}

func TestForeign(t *testing.T) {
	rec := &stream.Record{From: path(t, "boss@x.test"), Recipients: []stream.RecordRecipient{{To: path(t, "jo.doe@y.test")}, {To: path(t, "ab@y.test")}}}
	long := strings.Repeat("x", 190) + " someone.with.a.long.name@long.example"
	for _, c := range [][2]string{
		{"", ""},
		{"250 fine", "250 fine"},
		{"<a@b> no", "<[address]> no"},
		{"a@b", "[address]"},
		{`"a b"@c d`, `[address] d`},
		{"user=40host user%40host user&#64;host", "[address] [address] [address]"},
		{"u＠h", "[address]"},
		{"User jo.doe unknown", "User [address] unknown"},
		{"JO.DOE: boss", "[address]: [address]"},
		// Part of a longer word.
		{"bossy ab", "bossy ab"},
		{"a\x00b\x1b[0m\tc\u202ed\xff\u0085", `a\x00b\x1b[0m\tc\xe2\x80\xaed\xff\xc2\x85`},
		// The cut comes after the removal, or half an address would stay.
		{long, strings.Repeat("x", 190) + " [address]"[:10]},
		{strings.Repeat("é", 200), strings.Repeat("é", 100)},
	} {
		if got := string(appendForeign(nil, c[0], rec)); got != c[1] {
			t.Errorf("%q: got %q, want %q", c[0], got, c[1])
		}
	}
}

func FuzzForeign(f *testing.F) {
	f.Add("<canary@y.test> \"x\"@y ", true)
	f.Fuzz(func(t *testing.T, text string, js bool) {
		out := string(appendForeign(nil, text, nil))
		if len(out) > textSpace {
			t.Errorf("%d octets", len(out))
		}
		for _, c := range out {
			if c < ' ' || c == 0x7f || c == '@' {
				t.Errorf("%q in %q", c, out)
			}
		}
		if js {
			rec := &stream.Record{ID: "S.1", Helo: text, Findings: []policy.Finding{{Detail: text}}}
			if line := lineOf(t, "json", config.Privacy{Level: "full"}, rec); !json.Valid([]byte(line)) {
				t.Errorf("not JSON: %s", line)
			}
		}
	})
}

func TestQueueID(t *testing.T) {
	for reply, want := range map[string]string{
		"2.0.0 Ok: queued as 4F5G6H":           "4F5G6H",
		"OK id=1tXyZ-0001Ab-2c":                "1tXyZ-0001Ab-2c",
		"queued as <x@y>":                      "",
		"ok":                                   "",
		"queued as " + strings.Repeat("a", 90): strings.Repeat("a", queueIDOctets),
	} {
		if got := queueID(reply); got != want {
			t.Errorf("%q: %q", reply, got)
		}
	}
}

type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }

// A line costs few allocations.
func TestMessageLineAllocations(t *testing.T) {
	smtptest.Unraced(t, "a sync.Pool forgets on purpose")
	ring := NewRing(discard{})
	defer ring.Close(time.Minute)
	r := New(ring, config.Log{Format: "json"}, nil)
	r.SetPrivacy(config.Privacy{Level: "pseudonym", ClientIP: "full"})
	rec := ordinaryRecord(t)
	const most = 24
	if got := testing.AllocsPerRun(100, func() { r.Record(rec) }); got > most {
		t.Errorf("%v allocations, want at most %d", got, most)
	}
}

func ordinaryRecord(t testing.TB) *stream.Record {
	rec := testRecord(t)
	rec.Helo, rec.Reply, rec.Findings = "mail.sender.test", "2.0.0 Ok: queued as 4F5G6H", nil
	rec.Recipients = rec.Recipients[:1]
	return rec
}

func BenchmarkMessageLine(b *testing.B) {
	ring := NewRing(discard{})
	defer ring.Close(time.Minute)
	r := New(ring, config.Log{Format: "json"}, nil)
	r.SetPrivacy(config.Privacy{Level: "pseudonym", ClientIP: "full"})
	rec := ordinaryRecord(b)
	b.ReportAllocs()
	for b.Loop() {
		r.Record(rec)
	}
}

// Operational lines go through the ring as well.
func TestLoggerUsesRing(t *testing.T) {
	var out bytes.Buffer
	ring := NewRing(&out)
	log := NewLogger(ring, config.Log{Format: "json", Level: "warn"})
	log.Info("quiet")
	log.Warn("loud", "n", 1, slog.Any("path", path(t, "canary@y.test")))
	ring.Close(time.Minute)
	if got := out.String(); strings.Contains(got, "quiet") || !strings.Contains(got, `"msg":"loud","n":1,"path":"[address]"`) {
		t.Errorf("got %s", got)
	}
}

// The page about the log describes every field that a line can have, and no
// other.
func TestLogPage(t *testing.T) {
	rec := testRecord(t)
	rec.Tenant, rec.Tagged, rec.Detour, rec.Duplicate, rec.Uncertain = "a", true, stream.DetourTaken, true, true
	rec.Threshold, rec.Relay, rec.Signed = 1, "office", true
	rec.Engines = []filter.EngineVote{{Name: "clamav", Result: "infected", Detail: "Eicar", Took: time.Second}}
	rec.Findings = append(rec.Findings, policy.Finding{Module: "antivirus", Rule: "antivirus.failed"},
		policy.Finding{Module: "list", Rule: policy.RuleForgiven, Detail: "office.macro"},
		policy.Finding{Module: "smtp", Rule: "smtp.mark_missed"},
		policy.Finding{Module: "fuzzy", Rule: "fuzzy.link", Detail: "9bbc3d5c62515f9c"})
	line := lineOf(t, "json", config.Privacy{Level: "pseudonym", ClientIP: "full"}, rec)
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(line), &fields); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile("../../docs/reference/log.md")
	if err != nil {
		t.Fatal(err)
	}
	text := string(content)
	tables, _, found := strings.Cut(text, "\n| `verdict` | means |")
	if !found {
		t.Fatal("the table of verdicts has moved")
	}
	described := map[string]bool{}
	for _, m := range regexp.MustCompile("(?m)^\\| (`[a-z_]+`(?:, `[a-z_]+`)*) \\|").FindAllStringSubmatch(tables, -1) {
		for name := range strings.SplitSeq(m[1], ", ") {
			described[strings.Trim(name, "`")] = true
		}
	}
	for name := range fields {
		if !described[name] {
			t.Errorf("%s is not described", name)
		}
	}
	for name := range described {
		if fields[name] == nil {
			t.Errorf("%s is described, but not in %s", name, line)
		}
	}
	for _, inner := range []string{"delays", "rcpts", "rules", "engines"} {
		for _, m := range regexp.MustCompile(`"([a-z]+)":`).FindAllStringSubmatch(string(fields[inner]), -1) {
			if !strings.Contains(text, "`"+m[1]+"`") {
				t.Errorf("%s of %s is not described", m[1], inner)
			}
		}
	}
}

//go:build integration

package smtptest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// SpamMark is what the rules of StartRspamd and StartSpamAssassin find: followed by
// "-light" it scores 7 points, by "-heavy" 20.
const SpamMark = "sluice-spam-" + "8d20c7e4b1"

// writeFiles writes files into a new folder and returns its path, which replaces $DIR
// in their texts.
func writeFiles(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "$DIR", dir)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// rspamdConfig is an rspamd that makes no DNS queries and has only our rules. Its lists
// of languages and top-level domains are short, since rspamd takes a minute to read the
// full ones.
const rspamdConfig = `
options {
  pidfile = "$DIR/pid"; tempdir = "$DIR"; hs_cache_dir = "$DIR"; url_tld = "$DIR/tld";
  filters = ""; dynamic_conf = "$DIR/dynamic"; history_file = "$DIR/history";
  dns { nameserver = ["127.0.0.1:9"]; timeout = 0.1s; retransmits = 1; }
}
lang_detection { languages = "$DIR/languages"; }
logging { type = "file"; filename = "$DIR/log"; level = "error"; }
actions { reject = 15; add_header = 6; greylist = 4; }
lua = "$DIR/rules.lua";
`

// rspamdRules find SpamMark with "-light", "-grey" (5 points) and "-heavy". With "-soft"
// rspamd defers a message, with "-virus" it rejects it whatever its score, with "-early" before all filters. The header
// field X-Told lists what rspamd got to know of the client and the envelope.
const rspamdRules = `
local mark = '` + SpamMark + `'
local function has(task, word) return tostring(task:get_content()):find(mark .. word, 1, true) end
local function rule(name, word, score)
  rspamd_config:register_symbol({name = name, score = score, callback = function(task) return has(task, word) ~= nil end})
  rspamd_config:set_metric_symbol(name, score)
end
rule('LIGHT', '-light', 7)
rule('GREY', '-grey', 5)
rule('HEAVY', '-heavy', 20)
rspamd_config:register_symbol({name = 'EARLY', type = 'prefilter', callback = function(task)
  if has(task, '-early') then task:set_pre_result('reject', 'Listed') end
end})
rspamd_config:register_symbol({name = 'TOLD', type = 'postfilter', callback = function(task)
  local to = {}
  for _, a in ipairs(task:get_recipients('smtp') or {}) do to[#to + 1] = a.addr end
  local from = (task:get_from('smtp') or {{}})[1].addr
  local seen = string.format('ip=%s host=%s helo=%s from=%s to=%s id=%s size=%d', tostring(task:get_ip()),
    tostring(task:get_hostname()), tostring(task:get_helo()), tostring(from), table.concat(to, ','), tostring(task:get_queue_id()), task:get_size())
  task:set_milter_reply({add_headers = {['X-Told'] = {value = seen, order = 1}}})
  if has(task, '-soft') then task:set_pre_result('soft reject', 'Come back later') end
  if has(task, '-virus') then task:set_pre_result('reject', 'Virus found') end
end})
`

// StartRspamd runs a real rspamd until the test ends, and returns the address of its normal
// worker. extra is appended to its configuration.
func StartRspamd(t testing.TB, extra string) string {
	t.Helper()
	program := NeedPeer(t, "rspamd")
	addr := FreeAddr(t)
	dir := writeFiles(t, map[string]string{
		"rspamd.conf": rspamdConfig + fmt.Sprintf("worker \"normal\" { bind_socket = %q; count = 1; }\n%s", addr, extra),
		"rules.lua":   rspamdRules, "tld": "test\n", "languages/stop_words": "{}",
	})
	// It may run as root, since only tests send it mail.
	run(t, addr, exec.Command(program, "--no-fork", "--insecure", "--config", filepath.Join(dir, "rspamd.conf")))
	return addr
}

// rspamdAntivirus loads rspamd's own modules for virus scanners and header fields, and starts its milter.
const rspamdAntivirus = `
modules { path = "${PLUGINSDIR}/antivirus.lua"; path = "${PLUGINSDIR}/milter_headers.lua"; }
milter_headers { use = []; extended_spam_headers = true; }
antivirus { clamav { servers = %q; scan_mime_parts = false; timeout = 20; %s } }
worker "rspamd_proxy" { bind_socket = %q; count = 1; milter = true; upstream "local" { default = true; self_scan = true; } }
`

// StartRspamdWithClamd is StartRspamd with the antivirus module, to whose settings rule is added. It also returns the
// address of rspamd's milter.
func StartRspamdWithClamd(t testing.TB, clamd Clamd, rule string) (worker, milter string) {
	t.Helper()
	milter = FreeAddr(t)
	return StartRspamd(t, fmt.Sprintf(rspamdAntivirus, clamd.Addr, rule, milter)), milter
}

// StartClamAVMilter runs a real clamav-milter with these further settings until the test ends, and returns its address.
func StartClamAVMilter(t testing.TB, clamd Clamd, settings string) string {
	t.Helper()
	program, addr := NeedPeer(t, "clamav-milter"), FreeAddr(t)
	dir := writeFiles(t, map[string]string{
		"conf": fmt.Sprintf("Foreground yes\nTemporaryDirectory $DIR\nLogFile $DIR/log\nLogVerbose yes\nMilterSocket %s\nClamdSocket tcp:%s\n%s\n",
			milterSocket(addr), clamd.Addr, settings),
	})
	run(t, addr, exec.Command(program, "--config-file", filepath.Join(dir, "conf")))
	// It listens before clamd has answered its first ping, and defers all mail until then.
	Await(t, Patience, "clamav-milter's ping of clamd", func() bool {
		log, _ := os.ReadFile(filepath.Join(dir, "log")) // it may not be there yet
		return strings.Contains(string(log), "returned: success")
	})
	return addr
}

// openDKIMConfig signs mail of x.test that comes from 192.0.2.9, and verifies all other mail.
const openDKIMConfig = `
Mode sv
Domain x.test
Selector s
KeyFile $DIR/key.pem
InternalHosts $DIR/internal
TestPublicKeys $DIR/keys
On-BadSignature reject
AuthservID mx.test
Background no
Syslog no
RequireSafeKeys no
`

// StartOpenDKIM runs a real OpenDKIM until the test ends, and returns the address it listens
// on. It signs mail of x.test that comes from 192.0.2.9, verifies all other mail, and rejects
// broken signatures.
func StartOpenDKIM(t testing.TB) string {
	t.Helper()
	program := NeedPeer(t, "opendkim")
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	addr := FreeAddr(t)
	dir := writeFiles(t, map[string]string{
		"conf": openDKIMConfig + "Socket " + milterSocket(addr) + "\n", "key.pem": string(private), "internal": "192.0.2.9\n",
		"keys": "s._domainkey.x.test v=DKIM1; k=rsa; p=" + base64.StdEncoding.EncodeToString(public) + "\n",
	})
	run(t, addr, exec.Command(program, "-f", "-x", filepath.Join(dir, "conf")))
	return addr
}

// milterSocket returns addr in the notation of milters, inet:PORT@HOST.
func milterSocket(addr string) string {
	host, port, _ := net.SplitHostPort(addr)
	return "inet:" + port + "@" + host
}

const spamAssassinConfig = `
required_score 5
report_safe 0
use_bayes 0
skip_rbl_checks 1
dns_available no
util_rb_tld test
add_header spam Flag _YESNOCAPS_
add_header all Status _YESNO_, score=_SCORE_ required=_REQD_ tests=_TESTS_
body SLUICE_LIGHT /` + SpamMark + `-light/
score SLUICE_LIGHT 7
body SLUICE_HEAVY /` + SpamMark + `-heavy/
score SLUICE_HEAVY 20
# In place of the plugin for ClamAV, which is no part of SpamAssassin.
full CLAMAV /` + VirusMark + `-bad/
score CLAMAV 0.001
`

// StartSpamAssassin runs a real spamass-milter with SpamAssassin until the test ends, and returns
// the address on which the milter listens. It rejects mail with 15 points or more.
func StartSpamAssassin(t testing.TB) string {
	t.Helper()
	program := NeedPeer(t, "spamass-milter")
	host, port, _ := net.SplitHostPort(startSpamd(t, spamAssassinConfig))
	addr := FreeAddr(t)
	run(t, addr, exec.Command(program, "-p", milterSocket(addr), "-r", "15", "--", "-d", host, "-p", port))
	return addr
}

// spamdRules show what SpamAssassin got to know of the client and the reverse-path.
const spamdRules = `
header SLUICE_CLIENT X-Spam-Relays-Untrusted =~ /^\[ ip=192\.0\.2\.7 rdns=mail\.x\.test helo=helo\.x\.test by=mx\.test /
header SLUICE_NAMELESS X-Spam-Relays-Untrusted =~ /^\[ ip=2001:db8::7 rdns= helo=helo\.x\.test /
header SLUICE_SENDER EnvelopeFrom =~ /^a\@x\.test$/
`

// StartSpamd runs a real spamd without network tests until the test ends, and returns its address.
// It also listens on the socket with this path.
func StartSpamd(t testing.TB, socket string) string {
	t.Helper()
	return startSpamd(t, spamAssassinConfig+spamdRules, "--listen="+socket)
}

func startSpamd(t testing.TB, rules string, flags ...string) string {
	t.Helper()
	spamd := NeedPeer(t, "spamd")
	dir := writeFiles(t, map[string]string{
		"rules/all.cf": rules, "site/all.pre": "loadplugin Mail::SpamAssassin::Plugin::Check\n",
	})
	addr := FreeAddr(t)
	host, port, _ := net.SplitHostPort(addr)
	server := exec.Command(spamd, "--local", "--nouser-config", "--max-children=1", "--syslog=null",
		"--configpath="+filepath.Join(dir, "rules"), "--siteconfigpath="+filepath.Join(dir, "site"), "--listen="+host, "--port="+port)
	server.Args = slices.Insert(server.Args, 1, flags...) // so that all sockets are there once addr answers
	if os.Geteuid() == 0 {
		server.Args = append(server.Args, "--username=nobody")
		if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // the test's own folder
			t.Fatal(err)
		}
	}
	run(t, addr, server)
	return addr
}

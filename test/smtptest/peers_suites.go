//go:build integration

package smtptest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Gateway stands for the address of a Docker network's gateway, as which a proxy on the same host appears.
const Gateway = "127.0.25.1"

// A Suite has the settings by which mailcow or docker-mailserver treats a proxy in front of it. Left out are those that
// need a database or public DNS. Its domain is y.test, and its one mailbox ann.
type Suite struct {
	postfix     map[string]string
	signsLocal  bool // rspamd signs what comes from its own network
	hasFail2ban bool

	junkAt, rejectAt int
	points           map[string]float64 // of rspamd's symbols
	fields           string             // rspamd's milter_headers
	forced           string             // its local.d/force_actions.conf
	junkFields       string             // by which Sieve files into Junk
}

// The suites, by their repositories of August 2026.
var (
	Mailcow = Suite{signsLocal: true, postfix: map[string]string{
		"mynetworks":             "127.0.0.1, " + Gateway,
		"postscreen_greet_wait":  "3s",
		"smtpd_soft_error_limit": "3",
		"smtpd_hard_error_limit": "5",
	},
		junkAt: 8, rejectAt: 15, junkFields: `"X-Spam-Flag"`,
		points: map[string]float64{"R_SPF_FAIL": 8, "R_DKIM_REJECT": 8, "DMARC_POLICY_QUARANTINE": 8, "DMARC_POLICY_REJECT": 16},
		fields: `use = ["x-spamd-result", "spam-header"]; skip_local = false; routines { spam-header { header = "X-Spam-Flag"; value = "YES"; remove = 1; } }`,
		// It has rules for forwarding hosts, for which this one stands.
		forced: `rules { FORWARDER { expression = "R_SPF_NEUTRAL"; require_action = ["reject"]; action = "add header"; } }` + "\n",
	}
	DockerMailserver = Suite{hasFail2ban: true, postfix: map[string]string{
		"mynetworks":                "",
		"smtpd_client_restrictions": "permit_mynetworks, reject_unauth_destination",
		"smtpd_helo_restrictions":   "permit_mynetworks, reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname",
	},
		junkAt: 6, rejectAt: 11, junkFields: `["X-Spam-Flag", "X-Spam"]`,
		points: map[string]float64{
			"R_SPF_ALLOW": -1, "R_SPF_NEUTRAL": 1.5, "R_SPF_FAIL": 4.5, "R_DKIM_ALLOW": -1, "R_DKIM_NA": 1, "R_DKIM_REJECT": 4.5,
			"DMARC_POLICY_ALLOW": -1, "DMARC_NA": 0.5, "DMARC_POLICY_SOFTFAIL": 1.5, "DMARC_POLICY_QUARANTINE": 3, "DMARC_POLICY_REJECT": 5.5,
		},
		fields: "use = []; extended_spam_headers = true;",
	}
)

// A RunningSuite is Postfix behind postscreen, with rspamd as its milter. That adds X-Spamd-Result, and finds
// that y.test has an SPF record which allows nobody.
type RunningSuite struct {
	*Postfix
	bans string // the file of fail2ban's action
}

const suiteRspamd = `
options {
  pidfile = "$DIR/pid"; tempdir = "$DIR"; hs_cache_dir = "$DIR"; url_tld = "$DIR/tld";
  filters = "dkim"; dynamic_conf = "$DIR/dynamic"; history_file = "$DIR/history";
  local_addrs = "` + Gateway + `"; task_timeout = 60s;
  dns { nameserver = [%q]; timeout = 20s; }
}
lang_detection { languages = "$DIR/languages"; }
logging { type = "file"; filename = "$DIR/log"; level = "error"; }
actions { reject = 15; add_header = 8; }
modules { path = "${PLUGINSDIR}/spf.lua"; path = "${PLUGINSDIR}/dkim_signing.lua"; path = "${PLUGINSDIR}/milter_headers.lua"; }
group "policies" { symbols { R_SPF_FAIL { weight = 8; } } }
spf {}
dkim {}
dkim_signing { sign_local = %t; use_domain = "envelope"; use_esld = false; selector = "dkim"; path = "$DIR/$domain.pem"; allow_envfrom_empty = true; }
milter_headers { use = ["x-spamd-result"]; skip_local = false; }
worker "rspamd_proxy" { bind_socket = %q; count = 1; milter = true; upstream "local" { default = true; self_scan = true; } }
`

// StartSuite runs a suite until the test ends, with further settings for Postfix. A session that Postfix would slow
// down for its errors gets no reply any more, so that a test need not measure time.
func StartSuite(t testing.TB, suite Suite, more map[string]string) *RunningSuite {
	t.Helper()
	settings := map[string]string{
		"inet_protocols":           "all",
		"smtpd_peername_lookup":    "no",
		"smtpd_helo_required":      "yes",
		"smtpd_relay_restrictions": "permit_mynetworks, defer_unauth_destination",
		"smtpd_error_sleep_time":   "1h",
		"virtual_mailbox_maps":     "inline:{ann@y.test=box/}",
		"postscreen_greet_action":  "enforce",
		"smtpd_milters":            "inet:" + startSuiteRspamd(t, suite),
		"milter_default_action":    "tempfail",
	}
	maps.Copy(settings, suite.postfix)
	maps.Copy(settings, more)
	s := &RunningSuite{Postfix: StartPostfix(t, PostfixOptions{Settings: settings, Postscreen: true})}
	if suite.hasFail2ban {
		s.startFail2ban(t)
	}
	return s
}

func startSuiteRspamd(t testing.TB, suite Suite) (milter string) {
	t.Helper()
	program, milter := NeedPeer(t, "rspamd"), FreeAddr(t)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	names := StartDNS(t, `y.test. 60 IN TXT "v=spf1 -all"`)
	dir := writeFiles(t, map[string]string{
		"rspamd.conf": fmt.Sprintf(suiteRspamd, names.Addr, suite.signsLocal, milter), "tld": "test\n", "languages/stop_words": "{}",
		"y.test.pem": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
	})
	run(t, milter, exec.Command(program, "--no-fork", "--insecure", "--config", filepath.Join(dir, "rspamd.conf")))
	return milter
}

// suiteJail uses the filter that fail2ban comes with. Its one action writes to a file, so no firewall is touched. Of
// loopback it spares only one address, as Gateway is another.
const suiteJail = `
[postfix]
enabled = true
filter = postfix[mode=extra]
logpath = %s
backend = polling
usedns = no
maxretry = 6
findtime = 1w
bantime = 1w
ignoreself = false
ignoreip = 127.0.0.1
action = record
`

func (s *RunningSuite) startFail2ban(t testing.TB) {
	t.Helper()
	program := NeedPeer(t, "fail2ban-server")
	dir := writeFiles(t, map[string]string{
		// The socket's path is relative, as a whole one may be too long.
		"fail2ban.conf":        "[Definition]\nloglevel = INFO\nlogtarget = $DIR/log\nsyslogsocket = auto\nsocket = ./socket\npidfile = $DIR/pid\ndbfile = None\nallowipv6 = yes\n",
		"jail.conf":            fmt.Sprintf(suiteJail, s.log),
		"action.d/record.conf": "[Definition]\nactionban = echo '<ip>' >> $DIR/bans\n",
	})
	if err := os.Symlink("/etc/fail2ban/filter.d", filepath.Join(dir, "filter.d")); err != nil {
		t.Fatal(err)
	}
	s.bans = filepath.Join(dir, "bans")
	Await(t, Patience, "the log of Postfix", func() bool { return s.Log() != "" })
	server := exec.Command(program, "-f", "-c", dir, "start")
	server.Dir = dir
	runUntil(t, server, func() bool { return strings.Contains(readLog(t, filepath.Join(dir, "log")), "Jail 'postfix' started") })
}

// AwaitBans waits until fail2ban has banned somebody, and returns all whom it has banned.
func (s *RunningSuite) AwaitBans() []string {
	s.t.Helper()
	Await(s.t, Patience, "a ban", func() bool { return strings.HasSuffix(readLog(s.t, s.bans), "\n") })
	return strings.Fields(readLog(s.t, s.bans))
}

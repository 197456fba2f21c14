//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// scoringRspamd checks SPF, DKIM, DMARC and other filters' tags. Debian's own files read local.d and override.d.
const scoringRspamd = `
options {
  pidfile = "$DIR/pid"; tempdir = "$DIR"; hs_cache_dir = "$DIR"; url_tld = "$DIR/tld";
  filters = "dkim,regexp"; dynamic_conf = "$DIR/dynamic"; history_file = "$DIR/history"; task_timeout = 60s;
  dns { nameserver = [%q]; timeout = 20s; }
}
lang_detection { languages = "$DIR/languages"; }
logging { type = "file"; filename = "$DIR/log"; level = "error"; }
actions { add_header = %d; reject = %d; }
lua = "$DIR/rules.lua";
modules { path = "${PLUGINSDIR}/spf.lua"; path = "${PLUGINSDIR}/dmarc.lua"; path = "${PLUGINSDIR}/force_actions.lua"; path = "${PLUGINSDIR}/milter_headers.lua"; }
group "policies" { symbols { %s } }
spf {}
dkim {}
dmarc {}
regexp {}
milter_headers { %s }
.include "/etc/rspamd/composites.conf"
.include "/etc/rspamd/modules.d/force_actions.conf"
worker "rspamd_proxy" { bind_socket = %q; count = 1; milter = true; upstream "local" { default = true; self_scan = true; } }
`

// JunkScript returns a Sieve script that files into Junk as the suite does.
func (s Suite) JunkScript() string {
	return `require "fileinto"; if header :contains ` + s.junkFields + ` "yes" { fileinto "Junk"; }`
}

// StartScoring runs an rspamd with the suite's points until the test ends, and returns the address of its milter.
// The texts of added go to the end of its files.
func (s Suite) StartScoring(t testing.TB, resolver string, added map[string]string) string {
	t.Helper()
	program, milter, symbols := NeedPeer(t, "rspamd"), FreeAddr(t), ""
	for name, points := range s.points {
		symbols += fmt.Sprintf("%s { weight = %g; }\n", name, points)
	}
	files := map[string]string{
		"rspamd.conf": fmt.Sprintf(scoringRspamd, resolver, s.junkAt, s.rejectAt, symbols, s.fields, milter), "tld": "test\n", "languages/stop_words": "{}",
		"rules.lua": "config.regexp = {}\ndofile(rspamd_paths.RULESDIR .. '/regexp/upstream_spam_filters.lua')\n", "local.d/force_actions.conf": s.forced,
	}
	for name, text := range added {
		files[name] += text
	}
	dir := writeFiles(t, files)
	run(t, milter, exec.Command(program, "--no-fork", "--insecure", "--var=LOCAL_CONFDIR="+dir, "--var=DBDIR="+dir, "--config", filepath.Join(dir, "rspamd.conf")))
	return milter
}

// amavisConfig has docker-mailserver's levels. Its SpamAssassin has only our rules, and makes no DNS queries.
const amavisConfig = `
$daemon_user = $daemon_group = 'amavis'; $max_servers = 1; $enable_db = 0; $do_syslog = 0;
$MYHOME = $TEMPBASE = $helpers_home = '$DIR/home'; $pid_file = "$MYHOME/pid"; $lock_file = "$MYHOME/lock"; $logfile = "$MYHOME/log";
$myhostname = 'amavis.test'; @local_domains_maps = (['y.test']); $unix_socketname = undef;
$inet_socket_bind = '127.0.0.1'; $inet_socket_port = %s; $forward_method = $notify_method = 'lmtp:[127.0.0.1]:%s';
@bypass_virus_checks_maps = (1); $bypass_decode_parts = 1; $enable_dkim_verification = 0; $QUARANTINEDIR = undef;
$sa_local_tests_only = 1; $sa_configpath = '$DIR/rules'; $sa_siteconfigpath = '$DIR/site';
$sa_tag_level_deflt = 2; $sa_tag2_level_deflt = 6.31; $sa_kill_level_deflt = 10; $final_spam_destiny = $final_bad_header_destiny = D_PASS;
1;
`

// StartAmavis runs Amavis with SpamAssassin before a Dovecot until the test ends, and returns its address.
func StartAmavis(t testing.TB, next *Dovecot) string {
	t.Helper()
	program, addr := NeedPeer(t, "amavisd"), FreeAddr(t)
	dir := writeFiles(t, map[string]string{
		"conf": fmt.Sprintf(amavisConfig, port(addr), port(next.Addr)), "home/empty": "",
		"rules/all.cf": spamAssassinConfig, "site/all.pre": "loadplugin Mail::SpamAssassin::Plugin::Check\n",
	})
	uid, gid := ids(t, "amavis")
	if err := os.Chown(filepath.Join(dir, "home"), uid, gid); err != nil {
		t.Fatal(err)
	}
	server := exec.Command(program, "-c", filepath.Join(dir, "conf"), "foreground")
	server.Stderr = t.Output()
	run(t, addr, server)
	return addr
}

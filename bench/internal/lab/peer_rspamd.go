package lab

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"sluice/bench/internal/process"
)

func RspamdVersion() string { return process.VersionIn(process.FirstLine("rspamd", "--version")) }

func missingRspamd() string {
	if why := process.MissingProgram("rspamd")(); why != "" {
		return why
	}
	return MissingPostfix()
}

// rspamdNetwork are the modules that use DNS, feeds or Redis, or the results of these. They are off
// unless a comparison in which Sluice has DNS turns them on.
var rspamdNetwork = []string{
	"antivirus", "arc", "asn", "bimi", "clickhouse", "dcc", "dkim", "dkim_signing", "dmarc", "elastic",
	"external_services", "fuzzy_check", "greylist", "hfilter", "history_redis", "http_headers", "maillist",
	"metadata_exporter", "mx_check", "neural", "once_received", "p0f", "ratelimit", "rbl", "replies",
	"reputation", "rspamd_update", "spf", "surbl", "url_redirector", "whitelist",
}

// startRspamd starts rspamd as a milter of a Postfix, which queues each message before it sends
// it to the sink.
func startRspamd(ctx context.Context, e *Env, to string) (*Running, error) {
	return e.StartRspamdBehindPostfix(ctx, to, nil)
}

// StartRspamdBehindPostfix is startRspamd with further files for rspamd's local.d.
func (e *Env) StartRspamdBehindPostfix(ctx context.Context, to string, more map[string]string) (*Running, error) {
	scanner, milter, _, err := e.startRspamdWith(ctx, "127.0.0.1:1", more, "")
	if err != nil {
		return nil, err
	}
	f, err := e.StartPostfix(ctx, "postfix-rspamd", milterSettings("inet:"+milter, to))
	if err != nil {
		return nil, err
	}
	f.beside = append(f.beside, scanner)
	return f.Running, nil
}

// milterSettings returns the lines of main.cf with which mail passes a milter and goes to the server at to.
func milterSettings(milter, to string) string {
	return "smtpd_milters = " + milter + "\nmilter_protocol = 6\nmilter_default_action = tempfail\nrelayhost = [" + strings.Replace(to, ":", "]:", 1) + "\n"
}

// StartRspamdAlone starts rspamd. It returns its addresses for milter and for HTTP.
func (e *Env) StartRspamdAlone(ctx context.Context) (p *process.Process, milter, http string, err error) {
	return e.startRspamdWith(ctx, "127.0.0.1:1", nil, "")
}

// StartRspamdAsking starts rspamd with the modules that judge a sender by the answers of a name server. It returns
// its address for HTTP.
func (e *Env) StartRspamdAsking(ctx context.Context, nameServer string) (*process.Process, string, error) {
	files := map[string]string{
		"options.inc": fmt.Sprintf("dns { nameserver = [%q]; timeout = 5s; }\n", nameServer),
		"spf.conf":    "spf_cache_size = 0;\n", // a domain's record changes with each message
	}
	for _, module := range []string{"dkim", "dmarc", "hfilter", "once_received", "whitelist", "maillist"} {
		files[module+".conf"] = ""
	}
	p, _, http, err := e.startRspamdWith(ctx, nameServer, files, "")
	return p, http, err
}

// startRspamdWith is StartRspamdAlone with a name server, and with further files for local.d, which replace ours.
// Unless socket is empty, the milter also listens there.
func (e *Env) startRspamdWith(ctx context.Context, nameServer string, more map[string]string, socket string) (p *process.Process, milter, http string, err error) {
	dir, err := e.Folder("rspamd")
	if err != nil {
		return nil, "", "", err
	}
	if milter, err = process.FreeAddress(); err != nil {
		return nil, "", "", err
	}
	if http, err = process.FreeAddress(); err != nil {
		return nil, "", "", err
	}
	controller, err := process.FreeAddress()
	if err != nil {
		return nil, "", "", err
	}
	local := filepath.Join(dir, "local.d")
	if err := os.MkdirAll(local, 0o755); err != nil {
		return nil, "", "", err
	}
	files := map[string]string{
		"logging.inc":           "type = \"console\"; level = \"warning\";\n",
		"options.inc":           fmt.Sprintf("dns { nameserver = [%q]; timeout = 0.01s; retransmits = 0; }\n", nameServer),
		"worker-normal.inc":     fmt.Sprintf("bind_socket = %q; count = 2;\n", http),
		"worker-controller.inc": fmt.Sprintf("bind_socket = %q;\n", controller),
		"worker-fuzzy.inc":      "enabled = false;\n",
		"worker-proxy.inc": fmt.Sprintf("bind_socket = %q; milter = yes; count = 2;\n"+
			"upstream \"local\" { default = yes; self_scan = yes; }\n", milter),
		// Deliver everything, like all other peers.
		"actions.conf": "reject = null; add_header = null; greylist = null;\n",
	}
	if socket != "" {
		files["worker-proxy.inc"] += fmt.Sprintf("bind_socket = %q;\n", socket)
	}
	for _, module := range rspamdNetwork {
		files[module+".conf"] = "enabled = false;\n"
	}
	maps.Copy(files, more)
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(local, name), []byte(text), 0o644); err != nil {
			return nil, "", "", err
		}
	}
	p, err = e.Start(dir, "rspamd", "rspamd", "-f", "-i", "--var=LOCAL_CONFDIR="+dir, "--var=DBDIR="+dir,
		"--var=RUNDIR="+dir, "--var=LOGDIR="+dir, "-u", "root", "-g", "root")
	if err != nil {
		return nil, "", "", err
	}
	if _, isReplaced := more["worker-normal.inc"]; !isReplaced {
		if err := p.WaitAccepting(ctx, http); err != nil {
			return nil, "", "", err
		}
	}
	return p, milter, http, p.WaitAccepting(ctx, milter)
}

package lab

import (
	"context"
	"net"
	"os"
	"path/filepath"

	"sluice/bench/internal/process"
)

func spampdVersion() string {
	return "spampd, SpamAssassin " + process.VersionIn(process.FirstLine("spamassassin", "-V"))
}

func missingSpampd() string {
	if why := process.MissingProgram("spampd")(); why != "" {
		return why
	}
	return MissingPostfix()
}

// startSpampd starts spampd, SpamAssassin's SMTP proxy. Postfix sends each message through it
// during the client's session (smtpd_proxy_filter), and spampd sends it on to the sink. Network
// tests are off, and messages of all sizes are scanned.
func startSpampd(ctx context.Context, e *Env, to string) (*Running, error) {
	dir, err := e.Folder("spampd")
	if err != nil {
		return nil, err
	}
	address, err := process.FreeAddress()
	if err != nil {
		return nil, err
	}
	p, err := e.Start(dir, "spampd", "spampd", "--nodetach", "--host="+address, "--relayhost="+to,
		"--children=20", "--logsock=inet", "--maxrequests=100000", "--maxsize=100000", "--local-only", "--user=nobody", "--group=nogroup",
		"--pid="+filepath.Join(dir, "pid"))
	if err != nil {
		return nil, err
	}
	if err := p.WaitAccepting(ctx, address); err != nil {
		return nil, err
	}
	f, err := e.StartPostfix(ctx, "postfix-spampd", "smtpd_proxy_filter = "+address+"\n")
	if err != nil {
		return nil, err
	}
	f.beside = append(f.beside, p)
	return f.Running, nil
}

// StartSpamd starts SpamAssassin's daemon with its stock rules. Of the network, it uses only nameServer.
func (e *Env) StartSpamd(ctx context.Context, nameServer string) (*process.Process, string, error) {
	dir, err := e.Folder("spamd")
	if err != nil {
		return nil, "", err
	}
	address, err := process.FreeAddress()
	if err != nil {
		return nil, "", err
	}
	// The library for DMARC ignores dns_server. It takes the machine's resolver, unless the environment names another.
	host, port, _ := net.SplitHostPort(nameServer) // a valid address
	argv := []string{"env", "RES_NAMESERVERS=" + host, "RES_OPTIONS=port:" + port,
		"spamd", "--nouser-config", "--syslog=stderr", "--listen=" + address, "--round-robin",
		"--max-children=1", "--max-conn-per-child=1000000", "--cf=use_bayes 0",
		"--cf=dns_available yes", "--cf=clear_dns_servers", "--cf=dns_server " + nameServer,
		// These would connect to servers of their own, or to the hosts of links.
		"--cf=use_razor2 0", "--cf=use_pyzor 0", "--cf=use_dcc 0", "--cf=clear_url_shortener"}
	if os.Geteuid() == 0 {
		argv = append(argv, "--username=nobody")
	}
	p, err := e.Start(dir, "spamd", argv...)
	if err != nil {
		return nil, "", err
	}
	return p, address, p.WaitAccepting(ctx, address)
}

package lab

import (
	"context"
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

// StartSpamd starts SpamAssassin's daemon with its stock rules, for local tests only. With network tests, it would
// lower the scores of all rules and expect the rest from DNS lists, which a replay lacks.
func (e *Env) StartSpamd(ctx context.Context, nameServer string) (*process.Process, string, error) {
	dir, err := e.Folder("spamd")
	if err != nil {
		return nil, "", err
	}
	address, err := process.FreeAddress()
	if err != nil {
		return nil, "", err
	}
	argv := []string{"spamd", "--local", "--nouser-config", "--syslog=stderr", "--listen=" + address, "--round-robin",
		"--max-children=1", "--max-conn-per-child=1000000",
		"--cf=use_bayes 0", "--cf=dns_available no", "--cf=dns_server " + nameServer}
	if os.Geteuid() == 0 {
		argv = append(argv, "--username=nobody")
	}
	p, err := e.Start(dir, "spamd", argv...)
	if err != nil {
		return nil, "", err
	}
	return p, address, p.WaitAccepting(ctx, address)
}

package detect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/nameserver"
	"sluice/bench/internal/process"
	"sluice/bench/internal/report"
	"sluice/bench/internal/testmail"
)

const peerSpamAssassin = "spamassassin"

// A rival is another filter that judges the messages of a replay, untrained.
type rival struct {
	label, program string
	dns            string // what it gets of DNS, for the result's note
	version        func() string
	// start returns the process and its address. It may ask only nameServer.
	start func(e *lab.Env, ctx context.Context, nameServer string) (*process.Process, string, error)
	// judge also records the rival's rules in t.
	judge func(ctx context.Context, address string, t *trial) (verdict, error)
}

var rivals = map[string]rival{
	peerSpamAssassin: {
		label: "SpamAssassin", program: "spamd", dns: "no DNS, so it used its scores for local tests",
		version: func() string { return process.VersionIn(process.FirstLine("spamd", "--version")) },
		start:   (*lab.Env).StartSpamd, judge: judgeBySpamd,
	},
	lab.PeerRspamd: {
		label: "rspamd", program: "rspamd", dns: "Sluice's DNS answers, but no DNS lists or online services",
		version: lab.RspamdVersion, start: (*lab.Env).StartRspamdAsking, judge: judgeByRspamd,
	},
}

// compare has a rival judge all messages, and returns its CPU time for one. They go one at a time, since each
// has its own zone.
func (d *detectRun) compare(ctx context.Context, name string, trials []*trial) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	names, err := nameserver.Start(ctx, "127.0.0.1")
	if err != nil {
		return 0, err
	}
	names.Zone.Store(&nameserver.Zone{})
	r := rivals[name]
	p, address, err := r.start(d.Env, ctx, names.Address)
	if err != nil {
		return 0, err
	}
	defer p.Stop()
	if _, err := r.judge(ctx, address, trials[0]); err != nil { // it may still be loading its rules
		return 0, fmt.Errorf("%s: %w", trials[0].File, err)
	}
	before, err := p.CPU()
	if err != nil {
		return 0, err
	}
	for i, t := range trials {
		z := t.Origin.Zone()
		names.Zone.Store(&z)
		if t.Verdicts[name], err = r.judge(ctx, address, t); err != nil {
			return 0, fmt.Errorf("%s: %w", t.File, err)
		}
		if (i+1)%200 == 0 {
			d.Say("%s: %d of %d messages", r.label, i+1, len(trials))
		}
	}
	after, err := p.CPU()
	return (after - before) / time.Duration(len(trials)), err
}

// received returns the message with the fields that a mail server adds before it asks a filter.
func (t *trial) received() []byte {
	o := &t.Origin
	host, literal := o.Host, o.Client.String()
	if host == "" || o.Unverified {
		host = "unknown"
	}
	if o.Client.Is6() {
		literal = "IPv6:" + literal
	}
	return fmt.Appendf(nil, "Return-Path: <%s>\r\nReceived: from %s (%s [%s])\r\n\tby mx.test with ESMTP id 4F5G6H\r\n\tfor <%s>; %s\r\n%s",
		o.From, o.Helo, host, literal, t.to, time.Now().Format(time.RFC1123Z), t.content)
}

// rivalWait is how long a rival may take for a message: 6 minutes, since SpamAssassin gives up
// after 5.
const rivalWait = 6 * time.Minute

var spamdAnswer = regexp.MustCompile(`(?m)^Spam: (True|False) ;`)

// judgeBySpamd returns tagged or inbox: SpamAssassin refuses nothing.
func judgeBySpamd(ctx context.Context, address string, t *trial) (verdict, error) {
	ctx, cancel := context.WithTimeout(ctx, rivalWait)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	content := t.received()
	if _, err := fmt.Fprintf(conn, "SYMBOLS SPAMC/1.5\r\nContent-length: %d\r\n\r\n%s", len(content), content); err != nil {
		return "", err
	}
	answer, err := io.ReadAll(conn)
	_, rules, _ := strings.Cut(string(answer), "\r\n\r\n")
	t.Rules[peerSpamAssassin] = strings.Fields(strings.ReplaceAll(rules, ",", " "))
	switch testmail.Capture(spamdAnswer, string(answer)) {
	case "True":
		return verdictTagged, nil
	case "False":
		return verdictInbox, nil
	}
	return "", errors.Join(fmt.Errorf("spamd answered %q", answer), err)
}

// The scores from which rspamd tags and refuses in its stock actions.conf.
const (
	rspamdTag    = 6
	rspamdReject = 15
)

func judgeByRspamd(ctx context.Context, address string, t *trial) (verdict, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/checkv2", bytes.NewReader(t.received()))
	if err != nil {
		return "", err
	}
	request.Header = http.Header{"Ip": {t.Origin.Client.String()}, "Helo": {t.Origin.Helo}, "From": {"<" + t.Origin.From + ">"}, "Rcpt": {t.to}}
	if t.Origin.Host != "" && !t.Origin.Unverified {
		request.Header.Set("Hostname", t.Origin.Host)
	}
	response, err := (&http.Client{Timeout: rivalWait}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct {
		Score   *float64
		Error   string
		Symbols map[string]struct{}
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	t.Rules[lab.PeerRspamd] = report.SortedKeys(answer.Symbols)
	switch {
	case err != nil || answer.Score == nil:
		return "", errors.Join(fmt.Errorf("rspamd answered %s without a score: %s", response.Status, answer.Error), err)
	case *answer.Score >= rspamdReject:
		return verdictRefused, nil
	case *answer.Score >= rspamdTag:
		return verdictTagged, nil
	}
	return verdictInbox, nil
}

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/test/smtptest"
)

const agreeingSettings = `thresholds: {tag: 6, reject: 15}
greylist: off
user_rules:
  - {name: sender, when: 'from_domain == "bad.test"', score: 20}
  - {name: good, when: 'header("subject") == "good"', score: -19}
  - {name: doubt, when: 'header("subject") == "doubt"', score: 7}
  - {name: spam, when: 'header("subject") == "spam"', score: 16}
  - {name: trial, when: 'from_domain == "trial.test"', score: 20}
  - {name: mark, when: 'from_domain == "trial.test" and header("subject") == "good"', action: tag}
rules: {user.trial: {shadow: true}}
mailboxes:
  watching@y.test: {shadow: true}
  hoping@y.test: {allow: ["ann@sender.test 127.0.0.1"]}
  blocking@y.test: {block: [ann@sender.test]}
`

// A verdict is what a pod's log and "sluice scan" both say about a message.
type verdict struct {
	outcome string // such as "reject at RCPT" or "deliver, would reject"
	rule    string
	score   float64
	points  map[string]float64 // by rule
}

// readLoggedVerdict takes the part of a log line that follows its msg.
func readLoggedVerdict(t *testing.T, line string) verdict {
	var logged struct {
		Verdict, Stage, Rule, Forecast string
		ForecastRule                   string `json:"forecast_rule"`
		Tagged                         bool
		Score                          float64
		Rules                          []struct {
			Rule  string
			Score float64
		}
	}
	if err := json.Unmarshal([]byte("{"+strings.TrimPrefix(line, ",")), &logged); err != nil {
		t.Fatal(err, line)
	}
	j := verdict{strings.TrimSuffix(logged.Verdict, "ed"), logged.Rule, logged.Score, map[string]float64{}}
	switch {
	case logged.Tagged:
		j.outcome = "tag"
	case logged.Stage == "rcpt":
		j.outcome += " at RCPT"
	default:
		j.rule = cmp.Or(logged.ForecastRule, j.rule) // scan names one rule: that which acts, or else that which would
	}
	if logged.Forecast != "" {
		j.outcome += ", would " + logged.Forecast
	}
	for _, f := range logged.Rules {
		j.points[f.Rule] = f.Score
	}
	return j
}

func scanForVerdict(t *testing.T, message string, args ...string) verdict {
	_, all, errs := results(t, message, append(args, "-")...)
	if len(all) != 1 {
		t.Fatal(errs)
	}
	// Only the text says at which stage, and what shadow mode has prevented.
	_, text, _ := command(t, message, append([]string{"scan", "--quiet", "-"}, args...)...)
	j := verdict{all[0].Disposition, all[0].Rule, all[0].Score, map[string]float64{}}
	if strings.Contains(text, " at RCPT") {
		j.outcome += " at RCPT"
	}
	if _, would, is := strings.Cut(text, "(would "); is {
		j.outcome += ", would " + would[:strings.IndexByte(would, ')')]
	}
	for _, f := range all[0].Findings {
		j.points[f.Rule] = f.Score
	}
	return j
}

func TestScanAndAPodAgree(t *testing.T) {
	t.Parallel()
	server := &smtptest.Server{}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	route := fmt.Sprintf("routes: [{domains: [y.test], tls: none, servers: [{address: %q}]}]\n", server.Addr())
	settings, _, _ := strings.Cut(baseConfig, "routes:")
	file := filepath.Join(files(t, map[string]string{"sluice.yaml": settings + route + agreeingSettings}), "sluice.yaml")
	h := startHost(t, config.Source{File: file})
	for i, c := range []struct{ from, to, author, subject, want string }{
		{"a@x.test", "u", "ann", "plain", "deliver"},
		{"a@x.test", "u", "ann", "doubt", "tag"},
		{"a@x.test", "u", "ann", "spam", "reject"},
		{"a@x.test", "blocking", "ann", "plain", "reject"},
		{"ann@sender.test", "blocking", "ann", "plain", "reject at RCPT"},
		{"a@bad.test", "u", "ann", "plain", "reject at RCPT"},
		// The rejection is put off, as the allow entry may be for the author.
		{"a@bad.test", "hoping", "ann", "plain", "deliver"},
		{"a@bad.test", "hoping", "eve", "plain", "reject"},
		{"a@x.test", "watching", "ann", "plain", "deliver"},
		{"a@x.test", "watching", "ann", "doubt", "deliver, would tag"},
		{"a@x.test", "watching", "ann", "spam", "deliver, would reject"},
		// Without shadow mode the message's good signs would come too late.
		{"a@bad.test", "watching", "ann", "good", "deliver, would reject"},
		{"a@trial.test", "u", "ann", "good", "tag, would reject"},
	} {
		to := c.to + "@y.test"
		message := strings.NewReplacer("<ann@", "<"+c.author+"@", "Docs", c.subject, "<1@", fmt.Sprintf("<%d@", i)).Replace(scanned(plain))
		pod := readLoggedVerdict(t, h.LogOfMail(c.from, to, message))
		scan := scanForVerdict(t, message, "--config", file, "--from", c.from, "--rcpt", to, "--ip", "127.0.0.1")
		if pod.outcome != c.want || scan.outcome != pod.outcome || scan.rule != pod.rule || scan.score != pod.score || !maps.Equal(scan.points, pod.points) {
			t.Errorf("%v:\n pod  %v\n scan %v", c, pod, scan)
		}
	}
}

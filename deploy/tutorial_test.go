package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A reader who types the tutorial's commands and answers sees what the page shows, and gets the old host back.
func TestTutorial(t *testing.T) { runIsolated(t, followTutorial) }

func followTutorial(t *testing.T) {
	w := beginWeek(t, newDebian(t), startInternet(t), "")
	ids := map[string]string{} // the host's, by those of the page
	for _, s := range readSteps(t) {
		if strings.Contains(s.commands, "--way-back") { // mail from outside has to pass until then
			l := w.address(letter{to: "ann"})
			w.want(w.sendPatiently(l), "250 2.0.0 Ok: queued")
			w.awaitMail(l)
			w.checkQueue()
			w.breakDovecot()
			w.editConfiguration()
			w.checkOtherAccounts()
		}
		commands := messageID.ReplaceAllStringFunc(s.commands, func(id string) string { return ids[id] })
		if s.answers != "" {
			commands = atTerminal(commands)
		}
		out, err := w.try(commands, s.answers)
		t.Logf("%s%s", commands, out)
		if isRejection := strings.Contains(s.shown, "<** 550"); (err != nil) != isRejection { // swaks fails then
			t.Fatalf("%s: %v", commands, err)
		}
		if err := matchOutput(s.shown, out, ids); err != nil {
			t.Errorf("tutorial.md, after %s%v", s.commands, err)
		}
	}
	w.checkPostfixIsBack()
}

// breakDovecot sees that mail waits while Dovecot has an unknown setting, and arrives once after the repair.
func (w *week) breakDovecot() {
	w.write("/etc/dovecot/conf.d/50-own.conf", "no_such_setting = yes\n")
	l := w.address(letter{to: "ann"})
	w.want(w.sendPatiently(l), "250 2.0.0 Ok: queued")
	await(w.t, "a deferred message", func() bool {
		w.checkNoBounce()
		return strings.Contains(w.run("postqueue -j"), `"deferred"`)
	})
	w.want(w.run("postqueue -p"), "no_such_setting")
	w.run("rm /etc/dovecot/conf.d/50-own.conf; postqueue -f")
	w.checkQueue()
	w.awaitMail(l)
}

// editConfiguration appends install.md's example to setup's file, as one should not, and then merges it.
func (w *week) editConfiguration() {
	blocks := readBlocks(w.t, "install.md", "## Edit the configuration")
	example, commands, refusal := blocks[0], blocks[1], blocks[2]
	const file = "/etc/sluice/sluice.yaml"
	text := w.run("cat " + file)
	w.answer("cat >> "+file, example)
	out, _ := w.try(commands, "")
	if err := matchOutput(refusal+"...\n", out, nil); err != nil {
		w.t.Errorf("install.md: %v\n%s", err, out)
	}
	line, section, _ := strings.Cut(example, "\n")
	text = regexp.MustCompile(`(?m)^thresholds:.*`).ReplaceAllString(text, line)
	w.answer("cat > "+file, strings.Replace(text, "console:\n", section, 1))
	w.run(commands)
}

// A step is a block of commands in the tutorial, with the answers and the output in the block after it.
type step struct{ commands, answers, shown string }

func readSteps(t *testing.T) (steps []step) {
	t.Helper()
	prompt := regexp.MustCompile(`(?m)^(--[a-z-]+ [[(].*[])]:) ?(.*)`)
	for _, m := range codeBlock.FindAllStringSubmatch(string(must(os.ReadFile("../docs/tutorial.md"))), -1) {
		if m[1] == "sh" {
			steps = append(steps, step{commands: m[2]})
			continue
		}
		if len(steps) == 0 {
			t.Fatalf("output without a command:\n%s", m[2])
		}
		s := &steps[len(steps)-1]
		for _, p := range prompt.FindAllStringSubmatch(m[2], -1) {
			s.answers += p[2] + "\n"
		}
		s.shown += prompt.ReplaceAllString(m[2], "$1")
	}
	return steps
}

var (
	messageID = regexp.MustCompile(`\b[0-9A-Z]{13}\.\d+\b`)
	queueID   = regexp.MustCompile(`queued as [0-9A-F]+`)
	timestamp = regexp.MustCompile(`\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d`)
	lineEnd   = regexp.MustCompile(`\s*\n`)
)

// matchOutput compares all of a command's output with what a page shows, if that is anything. Ids, times and empty lines
// may differ. "..." stands for part of a line or, alone, for any lines. It notes in ids what the page's ids stand for.
func matchOutput(shown, out string, ids map[string]string) error {
	if shown == "" {
		return nil
	}
	normalize := func(text string) string {
		text = timestamp.ReplaceAllString(queueID.ReplaceAllString(text, "queued as ID"), "TIME")
		return strings.TrimLeft(lineEnd.ReplaceAllString(text, "\n"), "\n")
	}
	out = normalize(out)
	pattern := "^"
	for line := range strings.Lines(normalize(shown)) {
		if line == "...\n" {
			pattern += `(?:.*\n)*`
			continue
		}
		quoted := regexp.QuoteMeta(messageID.ReplaceAllString(line, "\x00"))
		pattern += strings.NewReplacer("\x00", "("+messageID.String()+")", `\.\.\.`, ".*").Replace(quoted)
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("this line is not printed at its place: %s", line)
		}
	}
	m := regexp.MustCompile(pattern + "$").FindStringSubmatch(out)
	if m == nil {
		return fmt.Errorf("more is printed than:\n%s", shown)
	}
	for i, id := range messageID.FindAllString(shown, -1) {
		if ids[id] != "" && ids[id] != m[i+1] {
			return fmt.Errorf("%s stands for two messages", id)
		}
		ids[id] = m[i+1]
	}
	return nil
}

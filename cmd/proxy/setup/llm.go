package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"sluice/cmd/proxy/llmtrial"
	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter/llm"
	"sluice/internal/manual"
)

// An LLMChange turns the language model of a host on or off, or changes it.
type LLMChange struct {
	host    *Host
	answers Answers // only those about the model
	key     string  // as read from its file, which may be a pipe

	// These are set by draft.
	old, next  string           // the text of the configuration
	conf       *assemble.Loaded // of next
	newKeyFile string           // "": no key is stored
	oldKey     string           // the value of llm.key that next no longer has
}

// NewLLMChange returns nil unless the host has a configuration, and the answers are about the language model alone.
// To apply without any answers, those of the last plan count. It changes nothing, and makes no request.
func NewLLMChange(h *Host, a Answers, toApply bool) (*LLMChange, error) {
	a.recallChange(h, toApply)
	if rest := a.withoutLLM(); !a.HasLLM() || !rest.isEmpty() || !h.isConfigured() {
		return nil, nil
	}
	if toApply && !h.IsRoot {
		return nil, errors.New("--apply writes to /etc and reloads a service, which only root may do. Run it with sudo. Nothing was changed")
	}
	if err := a.Check(); err != nil {
		return nil, err
	}
	return newLLMChange(h, &a)
}

func newLLMChange(h *Host, a *Answers) (c *LLMChange, err error) {
	c = &LLMChange{host: h, answers: Answers{LLMURL: a.LLMURL, LLMModel: a.LLMModel, LLMKey: a.LLMKey, LLMSend: a.LLMSend, LLMRead: a.LLMRead}}
	if a.LLMKey != "" {
		c.key, err = readLLMKey(a.LLMKey)
	}
	return c, err
}

// Propose prints what Apply would do, and notes the answers for it.
func (c *LLMChange) Propose(out io.Writer) error {
	if err := c.draftInstalled(); err != nil {
		if noted := readAnswers(c.host.path(answersFile)); noted != nil && len(noted.Domains) == 0 {
			_ = os.Remove(c.host.path(answersFile)) // else --apply would take an older plan for this one
		}
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	if c.next == c.old {
		fmt.Fprintf(out, "%s\n%s has these settings already.\n", c.describe(), ConfigFile)
		c.answers.note(c.host) // in place of an older plan
		return nil
	}
	fmt.Fprintln(out, c.describe())
	fmt.Fprint(out, "\nNothing was changed. --apply ")
	if c.isOn() {
		fmt.Fprintf(out, "tests the model with %d made-up messages. If it passes, setup ", len(llmtrial.Examples()))
	}
	fmt.Fprintf(out, "changes these files, and reloads the service:\n%s", formatCommands(c.listChanges()...))
	fmt.Fprintf(out, "\nTo go on, as root:\n%s", formatCommands(c.answers.note(c.host)))
	return nil
}

// Apply tests a model that is to be on, changes the files, and reloads the service. If it fails, all is as before.
func (c *LLMChange) Apply(ctx context.Context, out io.Writer) error {
	if err := c.draftInstalled(); err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	w := &writer{host: c.host}
	isRunning, err := c.install(ctx, w, out)
	if err != nil {
		if left := w.takeBack(); left != nil {
			return fmt.Errorf("%w\nNot all changes could be undone: %w", err, left)
		}
		return fmt.Errorf("%w\nThe settings of the language model are as they were. This command changes only them:\n    %s --apply", err, c.answers.formatCommand())
	}
	_ = os.Remove(c.host.path(answersFile)) // it is applied
	if stale := c.findStaleKey(); stale != "" {
		if err := os.Remove(c.host.path(stale)); err != nil && !errors.Is(err, os.ErrNotExist) {
			fmt.Fprintf(out, "Note: the old key is no longer used, but stays: %v\n", err)
		}
	}
	fmt.Fprintln(out, c.describe())
	fmt.Fprintln(out, describeReload(isRunning))
	if c.isOn() {
		fmt.Fprintln(out, `"sluice setup --llm-url no --apply" turns it off.`)
	}
	return nil
}

func (c *LLMChange) isOn() bool { return c.conf.LLMSettings != nil }

// describe says where mail text goes with the new settings.
func (c *LLMChange) describe() string {
	if !c.isOn() {
		return "No language model is asked."
	}
	if c.conf.LLM.Read == "strangers" && c.answers.LLMRead == "" {
		return describeLLM(c.conf) + " A spammer who first sends harmless mail gets past it; with --llm-read regulars it reads such senders too."
	}
	return describeLLM(c.conf)
}

// describeLLM returns the note of check-config about a model that is on, and what its address means.
func describeLLM(conf *assemble.Loaded) string {
	text, s := "The "+conf.DescribeLLM()+".", conf.LLMSettings
	switch {
	case s.IsPrivate():
	case s.URL.Scheme == "http":
		text += " They cross the Internet without TLS, so anybody on the way can read them."
	default:
		text += " That is a server on the Internet; see " + manual.Folder + "/privacy.md."
	}
	return text
}

func (c *LLMChange) listChanges() []string {
	changes := []string{ConfigFile + " (only llm changes)"}
	if c.newKeyFile != "" {
		changes = append(changes, c.newKeyFile+" (new: a copy of the key)")
	}
	if stale := c.findStaleKey(); stale != "" {
		changes = append(changes, stale+" (the old key is deleted)")
	} else if c.oldKey != "" {
		changes[0] = ConfigFile + " (only llm changes; the old key is taken out)"
	}
	return changes
}

func (c *LLMChange) draftInstalled() error {
	text, err := readInstalled(c.host, "llm-url")
	if err == nil {
		err = c.draft(text)
	}
	if errors.Is(err, errLayout) {
		err = fmt.Errorf("%w. Check %s with \"sluice check-config\", and write llm with a key and its value on each line, or edit it yourself", err, ConfigFile)
	}
	if err != nil && !c.host.IsRoot && strings.Contains(err.Error(), "permission denied") {
		err = fmt.Errorf("%w\nRun it with sudo", err)
	}
	return err
}

// draft works out the configuration that follows old, and checks it.
func (c *LLMChange) draft(old string) (err error) {
	a := &c.answers
	_, now, err := parseLLM(old)
	if err != nil {
		return err
	}
	url, _ := now["url"].(string)
	key, _ := now["key"].(string)
	keeps := a.LLMURL == "" || isSameURL(a.LLMURL, url) // else the key belongs to another server
	var settings []setting
	switch {
	case a.LLMURL == no:
		settings = []setting{{"url", ""}, {"model", ""}}
	case a.LLMURL+url == "":
		return errors.New("no language model is on. Name its server with --llm-url, such as http://127.0.0.1:11434/v1")
	case a.LLMModel == "" && now["model"] == nil:
		return errors.New("name a model that the server has, with --llm-model")
	default:
		settings = slices.DeleteFunc([]setting{{"url", a.LLMURL}, {"model", a.LLMModel}, {"send", a.LLMSend}, {"read", a.LLMRead}}, func(s setting) bool { return s.value == "" })
	}
	c.old, c.newKeyFile, c.oldKey = old, "", ""
	if keeps && (c.key == "" || c.isStored(key)) {
		if c.next, err = editLLM(old, settings); err == nil {
			c.conf, err = loadText(c.next, nil)
		}
		return err
	}
	c.oldKey = key
	if c.next, err = editLLM(old, append(settings, setting{"key", ""})); err != nil {
		return err
	}
	if c.key == "" {
		c.conf, err = loadText(c.next, nil)
		return err
	}
	if c.conf, err = loadText(c.next, []string{"SLUICE_LLM__KEY=" + c.key}); err != nil { // its file is not there yet
		return err
	}
	// Each key has a file of its own. So one rename changes URL and key, and no server gets another's key after a crash.
	for n := 1; c.newKeyFile == "" || c.host.has(c.newKeyFile); n++ {
		c.newKeyFile = fmt.Sprintf("%s/llm-%d.key", configFolder, n)
	}
	c.next, err = editLLM(old, append(settings, setting{"key", formatReference(c.host.path(c.newKeyFile))}))
	return err
}

func isSameURL(a, b string) bool {
	first, err := llm.ParseURL(a)
	second, other := llm.ParseURL(b)
	return err == nil && other == nil && first.String() == second.String()
}

func formatReference(file string) string { return "${file:" + file + "}" }

var storedKey = regexp.MustCompile(configFolder + `/llm-\d+\.key`)

// findStoredKey returns the file of a value of llm.key if setup has made it, and else "".
func (c *LLMChange) findStoredKey(value string) string {
	if name := storedKey.FindString(value); value == formatReference(c.host.path(name)) {
		return name
	}
	return ""
}

// isStored reports whether a value of llm.key names setup's copy of the key that was given.
func (c *LLMChange) isStored(value string) bool {
	key, err := readLLMKey(c.host.path(c.findStoredKey(value)))
	return err == nil && key == c.key
}

// findStaleKey returns setup's copy of a key that the new configuration does not name, or "".
func (c *LLMChange) findStaleKey() string {
	if name := c.findStoredKey(c.oldKey); !strings.Contains(c.next, name) {
		return name
	}
	return ""
}

// loadText loads what is to become ConfigFile.
func loadText(text string, environ []string) (*assemble.Loaded, error) {
	l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text), Environ: environ})
	var faults []error
	errs, _ := found.Split()
	for _, p := range errs {
		if p.At.File == "-" {
			p.At.File = ConfigFile
		}
		faults = append(faults, errors.New(p.String()))
	}
	return l, errors.Join(faults...)
}

func (c *LLMChange) install(ctx context.Context, w *writer, out io.Writer) (isRunning bool, err error) {
	if c.next != c.old {
		if err := c.write(ctx, w, out); err != nil {
			return false, err
		}
	}
	return reloadIfRunning(ctx, c.host)
}

func (c *LLMChange) write(ctx context.Context, w *writer, out io.Writer) error {
	if c.newKeyFile != "" && lacksGroup(ctx, c.host, keyGroup) {
		return fmt.Errorf("the service could not read the key, as it is not in the group %s. Add it as in %s/install.md#secret-files", keyGroup, manual.Folder)
	}
	if c.isOn() {
		result, err := llmtrial.RunExamples(ctx, c.conf, out)
		if ctx.Err() != nil {
			return errors.New("the test of the language model was interrupted")
		}
		if err != nil {
			return fmt.Errorf("test the language model: %w", err)
		}
		result.Print(out)
		if !result.IsUsable() {
			return errors.New("the language model has not passed its test. " + c.advise(result))
		}
	}
	if c.newKeyFile != "" {
		group, err := w.makeGroup(ctx)
		if err == nil {
			err = w.write(file{c.newKeyFile, true, func() ([]byte, error) { return []byte(c.key + "\n"), nil }}, group)
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", c.newKeyFile, err)
		}
	}
	return w.changeConfig(c.old, c.next)
}

// advise translates the remedy of a verdict, which names keys of the configuration.
func (c *LLMChange) advise(r *llmtrial.Result) string {
	switch {
	case r.Cause == llm.WrongKey && c.key == "" && c.oldKey != "":
		return "The key of the old URL was not sent. Name a file with this server's key in --llm-key"
	case r.Cause == llm.WrongKey:
		return "Name a file with the server's key in --llm-key"
	case r.Cause != "":
		return "Do as the verdict says; --llm-url and --llm-model set llm.url and llm.model"
	}
	return "Choose another, as in " + manual.Folder + "/language-model.md"
}

// checkLLM plans the language model of a whole setup, which gets it once the service runs.
func (p *Plan) checkLLM() {
	if !p.answers.HasLLM() {
		return
	}
	c, err := newLLMChange(p.host, &p.answers)
	switch {
	case err != nil:
	case p.isWritten:
		p.llm = c // it drafts against the file
	default:
		if err = c.draft(draftConfig); err == nil && c.isOn() {
			p.llm = c
		}
	}
	if err != nil {
		p.failf("The language model cannot be used: %s. Or do without: --llm-url=no.", withoutPosition(err))
	}
}

var position = regexp.MustCompile(`(?m)^` + ConfigFile + `:[\d:]+ `)

// withoutPosition returns the problems of a draft in one line. No file has their lines.
func withoutPosition(err error) string {
	return strings.ReplaceAll(position.ReplaceAllString(err.Error(), ""), "\n", "; ")
}

// ErrWithoutLLM is in the error of Plan.Apply if the service runs, and the language model could not be changed.
var ErrWithoutLLM = errors.New("the service runs, but not with this language model")

func (p *Plan) applyLLM(ctx context.Context, out io.Writer) error {
	if p.llm == nil {
		return nil
	}
	if err := p.llm.Apply(ctx, out); err != nil {
		return fmt.Errorf("%w: %w", ErrWithoutLLM, err)
	}
	return nil
}

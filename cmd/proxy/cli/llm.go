package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sluice/cluster/store/storemark"
	"sluice/cmd/proxy/llmtrial"
	"sluice/config"
	"sluice/console/lesson"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/daemon/site"
	"sluice/filter/llm"
	"sluice/mail/mailfile"
	"sluice/policy"
)

type llmCommands struct {
	Test llmTestCommand `cmd:"" help:"Try the language model on your mail or on built-in examples, and say whether to use it."`
	Show llmShowCommand `cmd:"" help:"Print the request that the language model would get for a message. Nothing is sent."`
}

// llmFlags say which model is meant.
type llmFlags struct {
	Config string `help:"Configuration file. Default: /etc/sluice/sluice.yaml, if there is one." placeholder:"FILE"`
	configFlags
}

// load reads the configuration. Without a file, --set can name a model.
func (f llmFlags) load(a *app, defaults ...string) (*assemble.Loaded, error) {
	src := f.source(a, f.Config)
	src.Flags = append(defaults, src.Flags...)
	if f.Config == "" {
		src.File, src.Stdin = "-", strings.NewReader(scanConfig)
	}
	return load(src)
}

type llmTestCommand struct {
	Folders []string   `arg:"" optional:"" name:"folder" help:"Mail as \"sluice learn\" takes it: Junk is spam, Sent, Trash and Drafts are left out, and the rest is good. Default: built-in examples."`
	Ham     folderList `help:"Folders or files of good mail." placeholder:"FOLDER"`
	Spam    folderList `help:"Folders or files of spam." placeholder:"FOLDER"`
	Sample  int        `default:"100" help:"Take at most so many good messages, and as much spam." placeholder:"N"`
	DryRun  bool       `short:"n" help:"Only say how many requests it would make, and where to."`
	JSON    bool       `help:"Print a JSON object."`
	llmFlags
}

// Help is printed below the flags.
func (*llmTestCommand) Help() string {
	return "Examples:\n\n  sluice llm test --set llm.url=http://127.0.0.1:11434/v1 --set llm.model=NAME\n  sluice llm test /var/vmail/example.test/ann\n\n" +
		"Excerpts of the sample go to the model, also those of senders whom Sluice knows. " +
		"The API key in the configuration file is sent only to the server in that file. " +
		"For another server, set SLUICE_LLM__KEY. The command exits with 0 only for the verdict \"use\"."
}

// Validate is called by the parser.
func (c *llmTestCommand) Validate() error {
	if c.Sample < 1 {
		return errors.New("--sample: want at least 1")
	}
	return nil
}

func (c *llmTestCommand) Run(a *app) error {
	conf, err := c.load(a)
	if err != nil {
		return err
	}
	if c.namesOtherServer(a, conf) {
		conf.LLMSettings.Key = ""
	}
	cases, err := c.readCases(a, conf)
	if err != nil {
		return err
	}
	llmtrial.Announce(a.stderr, conf.LLMSettings, cases)
	if c.DryRun {
		return nil
	}
	model := llm.New(*conf.LLMSettings, nil)
	defer model.Close()
	result, err := llmtrial.Run(a.ctx, model, cases, a.stderr)
	if err != nil {
		return err
	}
	if !c.JSON {
		result.Print(a.stdout)
	} else if err := json.NewEncoder(a.stdout).Encode(result); err != nil {
		return err
	}
	if !result.IsUsable() {
		return exitCode(ExitFailed)
	}
	return nil
}

// namesOtherServer reports whether the key is that of the file, and the server is not.
func (c *llmTestCommand) namesOtherServer(a *app, conf *assemble.Loaded) bool {
	if c.Config == "" || conf.LLMSettings == nil || conf.LLMSettings.Key == "" {
		return false
	}
	own, err := load(config.Source{File: c.Config, Stdin: a.stdin, Environ: slices.DeleteFunc(slices.Clone(a.environ), func(v string) bool {
		return strings.HasPrefix(v, "SLUICE_LLM__")
	})})
	return err == nil && own.LLMSettings != nil && own.LLMSettings.Key == conf.LLMSettings.Key && own.LLMSettings.Where() != conf.LLMSettings.Where()
}

// readCases returns a sample of the folders, or else the built-in examples.
func (c *llmTestCommand) readCases(a *app, conf *assemble.Loaded) ([]llmtrial.Case, error) {
	sources, inForce := (&learnCommand{Folders: c.Folders, Ham: c.Ham, Spam: c.Spam}).listSources(), conf.Policy
	if len(sources) > 0 && conf.LLMSettings != nil {
		var err error
		if inForce, err = readPolicyInForce(a, conf); err != nil {
			return nil, fmt.Errorf("nothing was sent, as it is not known which tenants have turned the model off: %w", err)
		}
	}
	r, err := llmtrial.NewReader(a.ctx, conf, inForce)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if len(sources) == 0 {
		return r.ReadExamples(), nil
	}
	sample := &llmtrial.Sample{Reader: r, Size: c.Sample}
	sorter := &mailfile.Sorter{Take: func(kind mailfile.Kind, name string, content []byte) error {
		if kind != mailfile.Sent {
			sample.Add(name, content, kind == mailfile.Spam)
		}
		return nil
	}}
	if err := a.newMailReader("llm test", mailfile.MaxSorted).Sort(a.ctx, sorter, sources); err != nil {
		return nil, err
	}
	printParagraphs(a.stderr, "sluice: ", (&lesson.Result{Sorting: sorter.Sorting()}).DescribeProblems())
	for _, why := range slices.Sorted(maps.Keys(sample.Private)) {
		fmt.Fprintf(a.stderr, "Some mail is left out, such as %s: %s.\n", scan.OnScreen(sample.Private[why]), why)
	}
	cases := sample.Cases()
	if len(cases) == 0 {
		return nil, errors.New(`found no mail to test with; "sluice learn --dry-run" shows how folders are classed`)
	}
	fmt.Fprintf(a.stderr, "The sample has %d of %d messages.\n", len(cases), sample.Found)
	return cases, nil
}

// readPolicyInForce lays what people have changed over a configuration. It fails if some of that may be missing.
func readPolicyInForce(a *app, conf *assemble.Loaded) (*policy.Snapshot, error) {
	stores, marks, err := openStores(conf, storemark.NewClock(nil))
	if len(stores) == 0 {
		return conf.Policy, err
	}
	r, err := site.Rehearse(a.ctx, conf, stores)
	switch {
	case err != nil:
		return nil, err
	case !slices.ContainsFunc(marks.Stores(), func(s *storemark.Store) bool { return s.State() == storemark.State{} }):
		return nil, errors.New(`the stores are empty, or were emptied or restored; start Sluice, and see "sluice status"`)
	}
	return r.Names.Policy, nil
}

type llmShowCommand struct {
	File string `arg:"" help:"A message (.eml, .msg, .emlx); - is standard input."`
	llmFlags
}

func (c *llmShowCommand) Run(a *app) error {
	conf, err := c.load(a)
	if err == nil && conf.LLMSettings == nil { // people want to see this before they choose a model
		conf, err = c.load(a, "llm.url=http://localhost/v1", "llm.model=NAME")
	}
	if err != nil {
		return err
	}
	inForce, err := readPolicyInForce(a, conf)
	if err != nil { // nothing is sent, so the request is still worth seeing
		inForce = conf.Policy
		fmt.Fprintf(a.stderr, "sluice: it is not known which tenants have turned the model off: %v\n", err)
	}
	r, err := llmtrial.NewReader(a.ctx, conf, inForce)
	if err != nil {
		return err
	}
	defer r.Close()
	var failed []error
	err = a.newMailReader("", int(conf.Limits.MaxMessage)).ReadEach([]string{c.File}, func(name string, content []byte) {
		one, err := r.Read(name, content)
		if err == nil && one.Excerpt == "" {
			err = errors.New("it has neither subject nor text, so nothing of it is sent")
		}
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", scan.OnScreen(name), err))
			return
		}
		var request bytes.Buffer
		_ = json.Indent(&request, conf.LLMSettings.Request(one.Excerpt), "", "  ") // it is JSON
		fmt.Fprintln(a.stdout, &request)
	})
	return errors.Join(append(failed, scan.ExplainLimit(err))...)
}

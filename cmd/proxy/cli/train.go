package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/filter/learned"
	"sluice/filter/links"
	"sluice/mail/mailfile"
)

type trainCommand struct {
	exampleFlags
}

// Help is printed below the flags.
func (*trainCommand) Help() string {
	return "The model goes to standard output. The same messages give the same model, whatever their files are called.\n" +
		"What cannot be read is reported and left out."
}

// fewExamples is the smallest number of messages of each kind that a model needs: 300. With fewer
// it mistakes too much good mail for spam.
const fewExamples = 300

// Run trains a model with the messages and prints it.
func (c *trainCommand) Run(a *app) error {
	var t learned.Trainer
	if err := c.read(a, t.Learn); err != nil {
		return err
	}
	m, err := t.Model()
	if err != nil {
		return err
	}
	if m.Ham < fewExamples || m.Spam < fewExamples {
		fmt.Fprintf(a.stderr, "sluice: %d different good messages and %d of spam are few: %d of each make a model that is worth using\n",
			m.Ham, m.Spam, fewExamples)
	}
	_, err = m.WriteTo(a.stdout)
	return err
}

// exampleFlags name known good mail and spam.
type exampleFlags struct {
	Ham  []string `required:"" sep:"none" placeholder:"PATH" help:"Good mail: a message, an mbox, a Maildir or a folder of them. Can be given several times."`
	Spam []string `required:"" sep:"none" placeholder:"PATH" help:"Spam, in the same forms as for --ham."`
}

// read reads every message like the proxy, and calls f with the text for the model. It is an error if there is no
// message of one kind.
func (c *exampleFlags) read(a *app, f func(text []byte, spam bool)) error {
	conf, err := load(config.Source{File: "-", Stdin: strings.NewReader(scanConfig)})
	if err != nil {
		return err
	}
	spam, seen := false, 0
	chain, err := filter.New(
		filter.Entry{Module: conf.NewContent(nil)},
		filter.Entry{Module: links.Module{}},
		filter.Entry{Module: learned.Reader{Take: func(text []byte) { seen++; f(text, spam) }}},
	)
	if err != nil {
		return err
	}
	form := conf.NewSetup(conf.Policy, chain)
	for _, kind := range []struct {
		name  string
		files []string
		spam  bool
	}{{"--ham", c.Ham, false}, {"--spam", c.Spam, true}} {
		spam, seen = kind.spam, 0
		r := a.newMailReader(kind.name, int(conf.Limits.MaxMessage))
		r.Good = !kind.spam
		err := r.ReadEach(kind.files, func(name string, content []byte) {
			if err := assemble.Send(a.ctx, chain, filter.Envelope{}, form.AsDelivered(unwrapped(content))); err != nil {
				fmt.Fprintf(a.stderr, "sluice: left out: %s: %v\n", name, err)
			}
		})
		if seen == 0 {
			return fmt.Errorf("%s: %w", kind.name, cmp.Or(err, mailfile.ErrNoMessage))
		}
		if err != nil {
			fmt.Fprintf(a.stderr, "sluice: left out: %v\n", err)
		}
	}
	return nil
}

// unwrapped returns the original message if content is a SpamAssassin report that has one attached
// (report_safe is not 0), else content. The model must not learn to recognise these reports.
func unwrapped(content []byte) []byte {
	before, part, wrapped := bytes.Cut(content, []byte("; x-spam-type=original\r\n"))
	before = before[:max(0, bytes.LastIndex(before, []byte("\r\nContent-Type: ")))]
	boundary := before[bytes.LastIndexByte(before, '\n')+1:]
	_, original, found := bytes.Cut(part, []byte("\r\n\r\n"))
	if !wrapped || !found || len(boundary) == 0 {
		return content
	}
	original, _, _ = bytes.Cut(original, slices.Concat([]byte("\r\n"), boundary, []byte("--")))
	return original
}

type evalCommand struct {
	Model string `required:"" placeholder:"FILE" help:"The file with the model that \"sluice train\" has printed."`
	exampleFlags
	JSON bool `help:"Print a JSON object."`
}

// Help is printed below the flags.
func (*evalCommand) Help() string {
	return "Use messages that the model was not trained on, or the result will look better than it is."
}

// evalJSON is the output of eval. Scripts rely on its names.
type evalJSON struct {
	Ham    int                `json:"ham"`
	Spam   int                `json:"spam"`
	AUC    float64            `json:"auc"`
	Recall map[string]float64 `json:"recall"` // found spam, by the share of good mail that scores as high
}

// lost has the shares of good mail that may be lost. For each, eval prints how much spam is found.
var lost = []struct {
	share float64
	name  string
}{{0, "0"}, {0.001, "0.001"}, {0.005, "0.005"}}

func (c *evalCommand) Run(a *app) error {
	m, err := learned.ReadFile(c.Model)
	if err != nil {
		return err
	}
	var ham, spam []float64
	err = c.read(a, func(text []byte, isSpam bool) {
		score, _ := m.Score(text)
		if isSpam {
			spam = append(spam, score)
		} else {
			ham = append(ham, score)
		}
	})
	if err != nil {
		return err
	}
	out := evalJSON{len(ham), len(spam), learned.AUC(ham, spam), map[string]float64{}}
	for _, l := range lost {
		out.Recall[l.name] = learned.Recall(ham, spam, l.share)
	}
	if c.JSON {
		return json.NewEncoder(a.stdout).Encode(out)
	}
	fmt.Fprintf(a.stdout, "%d good messages, %d of spam; AUC %.5f\n", out.Ham, out.Spam, out.AUC)
	fmt.Fprintln(a.stdout, "good mail lost  spam found")
	for _, l := range lost {
		fmt.Fprintf(a.stdout, "%12.1f %%  %8.1f %%\n", 100*l.share, 100*out.Recall[l.name])
	}
	return nil
}

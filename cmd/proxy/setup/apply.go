package setup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

var errInterrupted = errors.New("the setup was interrupted")

// CatchInterrupt lets a signal end the context in place of the program, which can then take back what it has written.
func CatchInterrupt(ctx context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
}

// Apply writes the files, checks them as the service's user, starts the service, and prints what is left to do. If it
// fails before the start, it takes back all that it did. After that the files stay: the service may have sealed data with them.
func (p *Plan) Apply(ctx context.Context, out io.Writer) error {
	switch {
	case p.MovePostfix && p.mayMove():
		return p.moveAndApply(ctx, out)
	case p.weighRisks(): // the server should not leave its port then
		p.problems = append(p.problems, p.formatRisks())
	case len(p.move) > 0 && len(p.problems) == 0:
		p.failf("Port 25 still belongs to Postfix.\n%s%s", p.formatChanges(), p.formatMove())
	case p.eximHasPort:
		p.failf("Port 25 still belongs to Exim.\n%s\nMove Exim as in %s.", p.formatChanges(), eximGuide)
	}
	if len(p.problems) > 0 {
		return p.explain(strings.Join(p.problems, "\n"), "Nothing was changed.")
	}
	w := &writer{host: p.host}
	found, err := p.install(ctx, w)
	if err != nil {
		return p.takeBack(w, err.Error())
	}
	if err := p.start(ctx, len(w.made) > 0); err != nil {
		cause := fmt.Sprintf("The service does not start (%v). \"journalctl -u sluice -u sluice.socket\" has the reason.", err)
		if p.isRestored { // without the drop-ins, the next run is a restore again
			return p.takeBack(w, cause)
		}
		return p.explain(cause, "Its files are complete, and stay. Fix the cause, and run \"sluice setup --apply\" again.")
	}
	_ = os.Remove(p.host.path(answersFile)) // the configuration has the same
	out = io.MultiWriter(out, &p.printed)
	model := p.applyLLM(ctx, out)
	var junk, learning error
	var ofJunk, ofLearning strings.Builder
	if p.dovecot != nil {
		junk = AddDovecot(ctx, p.host, &ofJunk)
	} else if p.isRestored && p.host.has(dovecotFolder) {
		junk = p.resumeDovecot(ctx, &ofJunk)
	}
	if junk != nil {
		junk = fmt.Errorf("the service runs, but without Junk filing. Fix this, and run \"sluice dovecot add\": %w", junk)
	} else if pattern, folders := p.FoldersToLearn(); len(folders) > 0 && p.Learn != nil {
		fmt.Fprintf(out, "Learning from %s. If you end it, \"sluice learn\" does it again.\n", pattern)
		fmt.Fprintf(&ofLearning, "\nLearning from %s:\n", pattern)
		learning = p.Learn(ctx, folders, &ofLearning)
		paragraphs := strings.Split(ofLearning.String(), "\n\n")
		fmt.Fprintln(out, paragraphs[len(paragraphs)-1]) // the forecast, with its false positives
	}
	link, err := p.host.Run(context.WithoutCancel(ctx), nil, thisProgram, "console", "--config", p.host.path(ConfigFile)) // last, as it expires
	if err != nil {
		link = fmt.Sprintf("none, as the service does not answer (%v)", err)
	}
	p.printOutcome(out, &outcome{made: w.made, found: found, junk: ofJunk.String(), learned: ofLearning.String(), link: strings.TrimSpace(link)})
	return errors.Join(junk, model, learning)
}

// takeBack removes what w has made, and returns the error of Apply.
func (p *Plan) takeBack(w *writer, cause string) error {
	state := "Nothing was changed."
	if left := w.takeBack(); left != nil {
		state = fmt.Sprintf("Not all changes could be undone: %v.", left)
	} else if p.isRestored {
		state = "The keys have the group " + keyGroup + " now. Nothing else was changed."
	}
	return p.explain(cause, state)
}

// explain returns the error of Apply. Nothing listens at port 25 if the mail server has left it. So it undoes setup's own
// move, and has the way back for anybody else's.
func (p *Plan) explain(cause, state string) error {
	switch {
	case p.undoMove != nil:
		state += " " + p.undoMove()
	case len(p.move) > 0 || p.isPort25Taken():
	case p.isBehind:
		state += " Senders wait while port 25 is closed. To give it back to Postfix:\n" + formatCommands(p.postfix.listReturn(p.server.Address)...)
	case p.hasPostfixLeft():
		state += " To give port 25 back to Postfix:\n" + formatCommands(p.postfix.listReturn("")...)
	case p.host.isOwn(p.server.Address):
		state += " Senders wait while port 25 is closed. The way back is to let your mail server listen there again."
	}
	return errors.New(strings.TrimSpace(cause) + "\n" + strings.TrimSpace(state))
}

func (p *Plan) install(ctx context.Context, w *writer) ([]checked, error) {
	if p.isRestored {
		if err := p.host.adoptBackup(ctx); err != nil {
			return nil, fmt.Errorf("give the keys the group %s: %w", keyGroup, err)
		}
	}
	group, err := w.makeGroup(ctx)
	if err != nil {
		return nil, fmt.Errorf("make the group %s: %w", keyGroup, err)
	}
	for _, f := range p.listFiles() {
		if p.isWritten && f.name != dropInFile && f.name != socketDropInFile {
			continue // a lost key is not replaced: the check names it
		}
		if err := w.write(f, group); err != nil {
			return nil, fmt.Errorf("write %s: %w", f.name, err)
		}
	}
	return p.checkAsService(ctx, group)
}

// A checked is a line of "check-config --connect --json".
type checked struct {
	Severity, Message     string
	LinkList              string `json:"link_list"`
	Works                 bool
	Route, Server         string
	Recipient             string
	Engine, Address       string
	Record, Name, Publish string
	Problem, Remedy       string
}

// isPromise reports whether the line is about a record by which senders judge the certificate.
func (c *checked) isPromise() bool { return c.Record == "MTA-STS" || c.Record == "TLSA" }

func (c *checked) String() string {
	words := []string{c.Server, c.Engine, c.Address, c.LinkList, c.Record, c.Name, c.Problem, c.Remedy, c.Publish}
	return strings.Join(slices.DeleteFunc(words, func(s string) bool { return s == "" }), ": ")
}

// nobody stands for the service's user, whom systemd makes at each start, and who owns nothing either.
const nobody = 65534

// checkAsService fails for what would keep mail from arriving. The store's folder is made only at the start.
func (p *Plan) checkAsService(ctx context.Context, group int) ([]checked, error) {
	as := &syscall.Credential{Uid: nobody, Gid: nobody, Groups: append([]uint32{uint32(group)}, p.groups...)}
	out, failure := p.host.Run(ctx, as, thisProgram, "check-config", "--connect", "--json", p.host.path(ConfigFile))
	if ctx.Err() != nil {
		return nil, errInterrupted
	}
	var found []checked
	var faults []string
	tried := false
	for line := range strings.Lines(out) {
		var c checked
		if json.Unmarshal([]byte(line), &c) != nil {
			continue
		}
		found, tried = append(found, c), tried || c.Route != ""
		switch {
		case c.Severity == "error":
			faults = append(faults, c.Message)
		case !c.Works && (c.Route+c.Engine != "" || c.isPromise() && p.isMX):
			faults = append(faults, c.String())
		}
	}
	if len(faults) == 0 && !tried {
		faults = append(faults, fmt.Sprint(failure))
	}
	if len(faults) == 0 {
		return found, nil
	}
	text := strings.Join(faults, "\n  ")
	if strings.Contains(text, "permission denied") {
		text += fmt.Sprintf("\nGive that file the group %s and mode 640, and its folder mode 755.", keyGroup)
	}
	return nil, fmt.Errorf("the check as the service's user fails:\n  %s", text)
}

// start leaves port 25 free if it fails, so that the mail server can have it back.
func (p *Plan) start(ctx context.Context, isNew bool) error {
	verbs := []string{"daemon-reload", "enable", "start"}
	if isNew {
		verbs = slices.Insert(verbs, 2, "stop") // it may run with the packaged file
	}
	for i, verb := range verbs {
		args := []string{verb}
		if i > 0 {
			args = append(args, p.listUnits()...)
		}
		if _, err := p.host.Run(ctx, nil, "systemctl", args...); err != nil {
			_, stuck := p.host.Run(context.WithoutCancel(ctx), nil, "systemctl", append([]string{"disable", "--now"}, p.listUnits()...)...)
			return errors.Join(err, stuck)
		}
	}
	return nil
}

func (p *Plan) listUnits() []string {
	units := []string{"sluice.socket", "sluice.service"}
	if p.answers.ACME == yes {
		units = append(units, "sluice-acme.socket")
	}
	if strings.HasSuffix(p.consoleAddress(), ":443") {
		units = append(units, "sluice-console.socket")
	}
	return units
}

// A writer makes files, folders and the group, and can take all that back.
type writer struct {
	host *Host
	made []string // files
	undo []func() error
}

func (w *writer) takeBack() (err error) {
	for _, undo := range slices.Backward(w.undo) {
		err = errors.Join(err, undo())
	}
	return err
}

func (w *writer) makeGroup(ctx context.Context) (int, error) {
	entry, err := w.host.Run(ctx, nil, "getent", "group", keyGroup)
	if err != nil {
		if _, err := w.host.Run(ctx, nil, "groupadd", "--system", keyGroup); err != nil {
			return 0, err
		}
		w.undo = append(w.undo, func() error {
			_, err := w.host.Run(context.WithoutCancel(ctx), nil, "groupdel", keyGroup)
			return err
		})
		if entry, err = w.host.Run(ctx, nil, "getent", "group", keyGroup); err != nil {
			return 0, err
		}
	}
	fields := strings.Split(entry, ":")
	return strconv.Atoi(fields[min(2, len(fields)-1)])
}

func (w *writer) makeFolder(name string) error {
	if _, err := os.Stat(name); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := w.makeFolder(filepath.Dir(name)); err != nil {
		return err
	}
	if err := os.Mkdir(name, 0o755); err != nil {
		return err
	}
	w.undo = append(w.undo, func() error { return os.Remove(name) })
	return os.Chmod(name, 0o755) // whatever the umask
}

// write makes a file unless it exists. The packaged configuration is first given another name.
func (w *writer) write(f file, group int) error {
	name := w.host.path(f.name)
	if w.host.has(f.name) && f.name != ConfigFile {
		return nil
	}
	content, err := f.make()
	if err != nil {
		return err
	}
	if err := w.makeFolder(filepath.Dir(name)); err != nil {
		return err
	}
	if text, err := os.ReadFile(name); err == nil && sampleLines.Match(text) {
		aside := f.name + ".sample"
		for n := 2; w.host.has(aside); n++ {
			aside = fmt.Sprint(f.name, ".sample", n)
		}
		if err := os.Rename(name, w.host.path(aside)); err != nil {
			return err
		}
		w.undo = append(w.undo, func() error { return os.Rename(w.host.path(aside), name) })
	}
	mode := os.FileMode(0o640)
	if !f.isSecret {
		mode, group = 0o644, -1
	}
	if err := placeFile(name, content, mode, group, os.Link); err != nil { // Link fails where Rename would overwrite
		return err
	}
	w.made, w.undo = append(w.made, f.name), append(w.undo, func() error { return os.Remove(name) })
	return nil
}

// placeFile gives a file its name only when it is whole and on the disk.
func placeFile(name string, content []byte, mode os.FileMode, group int, place func(from, to string) error) error {
	f, err := os.CreateTemp(filepath.Dir(name), ".setup-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(content)
	if err := errors.Join(err, f.Chown(-1, group), f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	return place(f.Name(), name)
}

package config

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"sluice/internal/textfile"
	"sluice/policy"
	"sluice/policy/addrlist"
)

const (
	// maxListFile is the largest file of entries: 256 MiB, some ten million addresses.
	maxListFile = 256 << 20
	// maxFileErrors is how many bad lines of a file are reported: 20. By then it is clearly the wrong file.
	maxFileErrors = 20
	// maxFileWarnings is how many lines of a file get the same warning.
	maxFileWarnings = 3
)

// A textFile is a file of entries that is being read.
type textFile struct {
	name     string
	content  []byte
	text     string
	problems *Problems
	errors   int
	warnings map[string]int // by text
}

// openText reads and decodes the file that the setting at path names. It returns nil after an error.
func (l *File) openText(name, path string) *textFile {
	if l.isGiven {
		l.Errorf(path, "only the configuration file can name files")
		return nil
	}
	content, err := textfile.Read(name, maxListFile)
	if err != nil {
		l.Errorf(path, "%v", err)
		return nil
	}
	l.DependsOn(name, sha256.Sum256(content))
	text, err := textfile.Decode(content)
	if wrong, ok := errors.AsType[*textfile.EncodingError](err); ok && wrong.Kind != "" {
		l.Errorf(path, "%s is %v", name, err)
		return nil
	}
	return &textFile{name: name, content: content, text: text, problems: &l.problems, warnings: map[string]int{}}
}

func (f *textFile) fail(line int, text string) {
	f.errors++
	if f.errors <= maxFileErrors {
		f.problems.errorf(Position{File: f.name, Line: line, Column: 1}, "%s", text)
	}
}

func (f *textFile) warn(line int, text string) {
	at := Position{File: f.name, Line: line, Column: 1}
	switch f.warnings[text]++; {
	case f.warnings[text] <= maxFileWarnings:
		f.problems.warnf(at, "%s", text)
	case f.warnings[text] == maxFileWarnings+1:
		f.problems.warnf(at, "%s (further such lines are not reported)", text)
	}
}

// readSenders adds the entries of a file to a list, which is that of the setting with this key.
func (l *File) readSenders(list *policy.List, key, name, path string) {
	f := l.openText(name, path)
	if f == nil {
		return
	}
	if key == "sender" {
		key = "allow"
	}
	found := addrlist.Read(f.text, addrlist.Options{List: key})
	senders := 0
	for _, e := range found.Taken {
		if e.Kind != addrlist.Network {
			senders++
		}
	}
	list.Grow(senders)
	for _, e := range found.Taken {
		if err := list.Add(e.Text); err != nil {
			f.fail(e.Line, err.Error())
		}
	}
	// A file with one exact entry on each line must load, whatever is doubtful about them.
	exact := found.Err() != nil && policy.ReadEntries(bytes.NewReader(f.content), checkEntry) == nil
	if exact {
		_ = policy.ReadEntries(bytes.NewReader(f.content), func(entry string) error { // it has no error
			if addrlist.Read(entry, addrlist.Options{List: key}).Err() != nil {
				return list.Add(entry)
			}
			return nil
		})
	}
	stars := 0
	for _, n := range found.LeftOut {
		switch {
		case n.Cause == addrlist.Heading:
		case n.Cause == addrlist.Star && strings.Contains(n.Text, "@") && list.Add(n.Text) == nil:
			f.warn(n.Line, StarInAddress)
			stars++
		case !n.Cause.IsFault() || exact:
			f.warn(n.Line, noteProblem(n))
		default:
			f.fail(n.Line, noteProblem(n))
		}
	}
	if stars == addrlist.MaxNotes && !exact { // a worse fault may be among those that were only counted
		l.Errorf(path, "%s has %d or more addresses with a star, which is no pattern here", name, stars)
	}
	for _, n := range found.Doubts {
		f.warnings[string(n.Cause)]++
		if n.Word == "" || f.warnings[string(n.Cause)] <= maxFileErrors { // else each text is another
			f.warn(n.Line, n.Reason())
		}
	}
}

func checkEntry(entry string) error {
	return new(policy.List).Add(entry)
}

// noteProblem returns why a piece of a list was left out. It does not quote it: the file may be a secret.
func noteProblem(n addrlist.Note) string {
	if n.Err != nil {
		return EntryProblem(n.Text, n.Err)
	}
	return n.Reason()
}

// readLines calls add with each line of a file but comments, and reports errors with their lines in the file.
func (l *File) readLines(add func(entry string) error, name, path string) {
	f := l.openText(name, path)
	if f == nil {
		return
	}
	notUTF8 := new(textfile.EncodingError).Error()
	for n, line := range textfile.Lines(f.text) {
		if len(line) > textfile.MaxLine {
			f.fail(n, "the line is longer than 1MiB")
			return
		}
		line = textfile.Clean(line)
		for _, mark := range []string{" #", "\t#"} {
			line, _, _ = strings.Cut(line, mark)
		}
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		switch err := add(line); {
		case isDoubt(err):
			f.warn(n, err.Error())
		case !utf8.ValidString(line) && err == nil:
			f.warn(n, notUTF8)
		case !utf8.ValidString(line):
			f.fail(n, notUTF8)
		case err != nil:
			f.fail(n, err.Error())
		}
		if f.errors == maxFileErrors {
			return
		}
	}
}

// protectedNames returns the protected names of a level, with each of their addresses alone and without a name.
func (l *File) protectedNames(names []ProtectedName, path string) (all []policy.ProtectedName) {
	for i, p := range names {
		at := fmt.Sprintf("%s[%d]", path, i)
		out := policy.ProtectedName{Name: textfile.Clean(p.Name)}
		switch name := addrlist.Fold(p.Name); {
		case len(addrlist.Find(name)) > 0 && strings.ContainsAny(name, " <"):
			l.Errorf(at+".name", `"name" has an address in it; write that under "addresses"`)
		case strings.ContainsAny(name, ";\t") || strings.Contains(textfile.Trim(textfile.Unify(p.Name)), "\n"):
			l.Errorf(at+".name", `"name" has a semicolon, a tab or a line end; each name is an item of its own`)
		}
		for j, text := range p.Addresses {
			found := addrlist.Read(text, addrlist.Options{Want: addrlist.Address | addrlist.Domain})
			at := fmt.Sprintf("%s.addresses[%d]", at, j)
			switch _, err := policy.ParseMailbox("any@" + text); { // NormalDomain would refuse more than policy.New does
			case len(found.LeftOut) == 0 && len(found.Taken) > 0:
				out.Addresses = append(out.Addresses, found.Texts()...)
			case err == nil && !strings.Contains(text, "@"): // a domain of one label
				out.Addresses = append(out.Addresses, text)
			case l.faulty[at]:
			case len(found.LeftOut) > 0:
				l.Errorf(at, `"addresses": %q: %s`, found.LeftOut[0].Text, found.LeftOut[0].Reason())
			default:
				l.Errorf(at, `"addresses": neither an address nor a domain`)
			}
		}
		all = append(all, out)
	}
	return all
}

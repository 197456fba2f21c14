package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"sluice/config/ineffective"
	"sluice/internal/textfile"
	"sluice/policy"
	"sluice/policy/addrlist"
)

// listFile begins an entry that names a file with more entries.
const listFile = "file:"

// A listReader makes lists of senders. Equal lists are made only once.
type listReader struct {
	*File
	known map[string]*policy.List // by text
}

// A listItem is an entry of a list and its path.
type listItem struct{ text, at string }

func itemsOf(texts []string, path string) []listItem {
	items := make([]listItem, len(texts))
	for i, text := range texts {
		items[i] = listItem{text, fmt.Sprintf("%s[%d]", path, i)}
	}
	return items
}

// allow returns the list of the entries without rules, and a Forgiveness for each entry with rules.
func (r *listReader) allow(entries []AllowEntry, path string) (*policy.List, []policy.Forgiveness) {
	var all []listItem
	var forgive []policy.Forgiveness
	for i, e := range entries {
		at := fmt.Sprintf("%s[%d]", path, i)
		switch {
		case r.faulty[at]:
		case r.isSet(at + ".rules"):
			r.checkForgiven(e.Rules, at+".rules")
			senders := r.list("sender", []listItem{{e.Sender, at + ".sender"}})
			forgive = append(forgive, policy.Forgiveness{Senders: senders, Rules: e.Rules})
		default:
			all = append(all, listItem{e.Sender, at})
		}
	}
	return r.list("allow", all), forgive
}

// checkOverruled warns of allow entries that the level's block list has as well.
func (l *File) checkOverruled(c *Level, path string) {
	if len(c.Allow) == 0 {
		return
	}
	blocked := map[string]bool{}
	for _, text := range c.Block {
		if entry, err := policy.NormalEntry(text); err == nil {
			blocked[entry] = true
		}
	}
	for i, e := range c.Allow {
		if entry, _ := policy.NormalEntry(e.Sender); blocked[entry] && len(e.Rules) == 0 {
			l.warnIneffective(itemPath(join(path, "allow"), i), `"allow": never applies, as "block" has the same entry; remove one of them`)
		}
	}
}

func (l *File) checkForgiven(rules []string, path string) {
	if len(rules) == 0 {
		l.Errorf(path, `"rules" names none; an entry for everything is the sender alone, without "rules"`)
	}
	for i, name := range rules {
		at := fmt.Sprintf("%s[%d]", path, i)
		if l.putOffRule(name, at, true) {
			continue
		}
		if problem := l.unknownRule(name); problem != "" {
			l.Errorf(at, "%s", problem)
		} else if strings.HasPrefix(name, "list.") {
			l.Errorf(at, "%q cannot be forgiven; an entry without rules can be an exception to a block", name)
		}
	}
}

// list returns a list of these items, or nil if there are none. key names the setting in errors.
func (r *listReader) list(key string, items []listItem) *policy.List {
	if len(items) == 0 {
		return nil
	}
	var all strings.Builder
	all.WriteString(key + "\n") // a file that says REJECT fits only one list
	for _, item := range items {
		all.WriteString(item.text + "\n")
	}
	text := all.String()
	if l, ok := r.known[text]; ok {
		return l
	}
	l := &policy.List{}
	before := len(r.problems)
	for _, item := range items {
		if r.faulty[item.at] {
			continue
		}
		if name, ok := strings.CutPrefix(item.text, listFile); ok {
			from := len(r.problems)
			r.readSenders(l, key, name, item.at)
			if !slices.ContainsFunc(r.problems[from:], func(p Problem) bool { return !p.Warning }) {
				before += len(r.problems) - from // they are about the file, so once is enough
			}
		} else if err := addVisible(l, item.text); err != nil && filepath.IsAbs(item.text) {
			r.Errorf(item.at, "%q: write %q for the entries of a file", key, listFile+item.text)
		} else if err != nil {
			r.Errorf(item.at, "%q: %s", key, EntryProblem(item.text, err))
		} else if _, domain, _ := strings.Cut(item.text, "@"); ineffective.HasStar(item.text) {
			r.warnIneffective(item.at, StarInAddress+"; write %q for every sender there", domain)
		} else if entry, err := policy.NormalEntry(textfile.Clean(item.text)); err == nil {
			if n := addrlist.Doubt(entry); n.Cause != "" {
				r.Warnf(item.at, "%q: %s", key, n.Reason())
			}
		}
	}
	if len(r.problems) == before {
		r.known[text] = l // problems are reported for every list that has them
	}
	return l
}

// addVisible adds an entry without the invisible characters that came with it, with which it would never match.
func addVisible(l *policy.List, entry string) error {
	if l.Add(textfile.Clean(entry)) == nil {
		return nil
	}
	return l.Add(entry)
}

// EntryProblem returns an explanation of err, which policy.List.Add returned for the entry text.
func EntryProblem(text string, err error) string {
	if errors.Is(err, policy.ErrEntryStar) {
		return matchesNobody(policy.DomainOf(text))
	}
	if strings.HasPrefix(text, "*.") && !strings.Contains(text, "@") {
		return matchesNobody(text)
	}
	if network := prefixMeant(text); errors.Is(err, policy.ErrEntryNet) && network != "" {
		return fmt.Sprintf("not a network; write %q", network)
	}
	return err.Error()
}

// matchesNobody returns what is wrong with an entry that consists of "*@" and domain.
func matchesNobody(domain string) string {
	if parent, below := strings.CutPrefix(domain, "*."); below && checkEntry("."+parent) == nil {
		return fmt.Sprintf("never matches; write %q for the domains below %s", "."+parent, parent)
	}
	if checkEntry(domain) != nil {
		return `never matches, as a star is no pattern here; write a whole domain, or ".y.test" for those below it`
	}
	return fmt.Sprintf("never matches; write %q for every sender there", domain)
}

// ReadEntries calls add with each entry of a list and of the files in it, and reports add's errors.
func (l *File) ReadEntries(add func(entry string) error, list []string, path string) {
	for _, item := range itemsOf(list, path) {
		if name, ok := strings.CutPrefix(item.text, listFile); ok {
			l.readLines(add, name, item.at)
		} else if err := add(item.text); isDoubt(err) {
			l.Warnf(item.at, "%q: %v", lastKey(path), err)
		} else if err != nil && !l.faulty[item.at] {
			l.Errorf(item.at, "%q: %v", lastKey(path), err)
		}
	}
}

// An entryDoubt is returned for an entry that was taken, and becomes a warning.
type entryDoubt string

func (d entryDoubt) Error() string { return string(d) }

func isDoubt(err error) bool { return errors.As(err, new(entryDoubt)) }

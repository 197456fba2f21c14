package lesson

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/filter/learning"
	"sluice/internal/language"
	"sluice/mail/mailfile"
)

// A Paragraph is some sentences, and the names of the files or messages that they are about.
type Paragraph struct {
	Text  string
	Names []string
}

// A Row is a line in the table of folders.
type Row struct {
	Kind, Name, Why, Messages string
}

var kindOrder = []mailfile.Kind{mailfile.Spam, mailfile.Good, mailfile.Sent, mailfile.LeftOut}

// ListFolders returns how the folders were classed, by kind. If there are more than most, those that were classed for
// the same reason share a row.
func (r *Result) ListFolders(most int) (rows []Row) {
	all := slices.Clone(r.Folders)
	slices.SortStableFunc(all, func(a, b mailfile.Folder) int {
		order := slices.Index(kindOrder, a.Kind) - slices.Index(kindOrder, b.Kind)
		if len(all) > most {
			return cmp.Or(order, cmp.Compare(a.Why, b.Why), b.Messages-a.Messages)
		}
		return order
	})
	for rest := all; len(rest) > 0; {
		f, n := rest[0], 1
		for ; len(all) > most && n < len(rest) && rest[n].Kind == f.Kind && rest[n].Why == f.Why; n++ {
			f.Messages += rest[n].Messages
		}
		row := Row{strings.ReplaceAll(string(f.Kind), "_", " "), f.Name, f.Why, number(f.Messages)}
		rest = rest[n:]
		if n > 1 {
			row.Name += " and " + number(n-1) + " more"
		}
		if f.Messages == 0 {
			row.Messages = "-"
		}
		rows = append(rows, row)
	}
	return rows
}

// DescribeProblems returns what could not be read.
func (r *Result) DescribeProblems() (all []Paragraph) {
	for _, p := range r.Problems {
		all = append(all, describeRemark("Not read", p))
	}
	return all
}

func describeRemark(head string, r mailfile.Remark) Paragraph {
	return Paragraph{fmt.Sprintf("%s: %s.", head, r.What), listSome(r.Files, r.Count)}
}

// listSome returns the first names of a total, and says how many more there are.
func listSome(names []string, total int) []string {
	if total > len(names) {
		return append(slices.Clone(names), "and "+number(total-len(names))+" more")
	}
	return names
}

// DescribeReading returns what was found, and what was passed over.
func (r *Result) DescribeReading() []Paragraph {
	n := r.Count()
	text := "Found " + listCounts(n) + "."
	if r.Old > 0 {
		text += fmt.Sprintf(" Not opened: %s from before %s.", count(r.Old, "file"), r.Since.Format(time.DateOnly))
	}
	if n.Spam == 0 && n.Good > 0 {
		text += " No junk was among them: if its folder or label has a name that is not known here, it was taken for good mail."
	}
	all := []Paragraph{{Text: text}}
	for _, s := range r.Skipped {
		s.Files = s.Files[:1] // most of it is as expected
		all = append(all, describeRemark("Skipped", s))
	}
	return all
}

// DescribeOutcome returns what the lesson has achieved.
func (r *Result) DescribeOutcome() (all []Paragraph) {
	s := r.Learned
	if s == nil {
		return nil
	}
	add := func(names []string, text string) { all = append(all, Paragraph{text, names}) }
	if r.Undo {
		add(nil, fmt.Sprintf("Took back %s and %s.", count(s.Changed, "example"), count(s.Senders, "known sender")))
	}
	if !s.Counts {
		add(nil, strings.TrimSpace("Learning is not active yet. "+s.Lack))
	} else if t := s.Trial; t != nil {
		add(listSome(t.Stopped, t.GoodStopped), describeTrial(t))
		if t.Everyday > 0 {
			add(nil, describeEveryday(t))
		}
	}
	if s.TagsAlone {
		add(nil, "The learned score alone can now tag mail from unknown senders.")
	}
	for _, w := range slices.Concat(s.Limits, s.Warnings) {
		add(nil, w)
	}
	switch {
	case !s.Kept:
		add(nil, s.Unkept)
	case !r.Undo:
		add(nil, "The examples are in a store, and outlive a restart.")
	}
	return all
}

// DescribeTaken returns which messages were learned from, and why others were not.
func (r *Result) DescribeTaken() []Paragraph {
	const mostMisfiled = 10 // the JSON names more
	if r.Learned == nil || r.Undo {
		return nil
	}
	s, out := r.Learned, r.Learned.LeftOut
	text := fmt.Sprintf("Learned from %s, and made %s known.", listCounts(s.Taken), count(s.Senders, "sender"))
	if s.Changed == 0 && s.Taken.Good+s.Taken.Spam > 0 {
		text += " It had all these examples before."
	}
	var reasons []string
	for _, reason := range []struct {
		n    int
		text string
	}{
		{out.Surplus, "as copies, or beyond the limits for a sender, a tenant or a kind"}, {out.Old, "from before " + r.Since.Format(time.DateOnly)},
		{out.Reported, "that somebody has reported"}, {out.Impersonal, "sent by a program, to nobody or to many"},
		{out.TooLarge, "above limits.max_message"}, {out.Unreadable, "without a header or an author"},
	} {
		if reason.n > 0 {
			reasons = append(reasons, number(reason.n)+" "+reason.text)
		}
	}
	all := []Paragraph{{Text: text}}
	if len(reasons) > 0 {
		all = append(all, Paragraph{Text: "Not used: " + strings.Join(reasons, "; ") + "."})
	}
	if s.Unproven > 0 {
		all = append(all, Paragraph{Text: count(s.Unproven, "good message") + " made nobody known, as your server had not noted an authenticated sender."})
	}
	if out.Misfiled > 0 {
		text := "Left out " + count(out.Misfiled, "message") + " that may be in the wrong folder:"
		all = append(all, Paragraph{text, listSome(s.Misfiled[:min(len(s.Misfiled), mostMisfiled)], out.Misfiled)})
	}
	return all
}

func describeTrial(t *learning.Trial) string {
	var parts []string
	if t.Spam > 0 {
		parts = append(parts, fmt.Sprintf("%d %% of %s", 100*t.SpamStopped/t.Spam, count(t.Spam, "junk message")))
	}
	if t.Good > 0 {
		noun := "good message"
		if t.Spam > 0 {
			noun = "good one"
		}
		parts = append(parts, number(t.GoodStopped)+" of "+count(t.Good, noun))
	}
	if len(parts) == 0 {
		return "Learning is active."
	}
	text := "Tried on senders that it had not learned from, Sluice would have stopped " + strings.Join(parts, ", and ")
	if len(t.Stopped) > 0 {
		return text + ":"
	}
	return text + "."
}

func describeEveryday(t *learning.Trial) string {
	text := "Of " + count(t.Everyday, "sample") + " of everyday mail that your folders may lack, such as alerts, one-time codes and invoices, it would tag "
	if t.EverydayStopped == 0 {
		return text + "none."
	}
	return text + number(t.EverydayStopped) + ", among the " + strings.Join(t.EverydayKinds, "; ") + ". If such mail is tagged, report it as ham."
}

func listCounts(n learning.Counts) string {
	return fmt.Sprintf("%s, %s and %s", count(n.Spam, "junk message"), count(n.Good, "good one"), count(n.Sent, "sent one"))
}

// DescribeChange returns the name of the record in the list of changes.
func (r *Result) DescribeChange() string {
	if r.Undo {
		return "undone for " + listCounts(r.Count())
	}
	return listCounts(r.Count())
}

func number(n int) string { return language.English.Number(n) }

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return number(n) + " " + noun
}

// Package outline has the text, header, links and files of a stored message, for a person who has to judge it. It reads
// the message as the filter does. It fetches nothing and runs nothing.
package outline

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/stream/mime"
)

// An Outline describes a message. Each text of Header, Links and Files is one line that is safe to display
// (wire.OneLine). Together they have at most 12 kB, even when escaped for HTML.
type Outline struct {
	// Text is what its reader sees, and Hidden the other text of its body. Each has at most bodytext.Max octets, and is
	// as its author wrote it.
	Text, Hidden string

	Header []Field
	Links  []Link
	Files  []File

	HeaderCut            bool // fields are left out
	MoreLinks, MoreFiles int  // the numbers of those that are left out
	// Partial reports that there may be other links or files: the message is damaged, encrypted or over a limit.
	Partial bool
}

// A Field is a header field, unfolded and decoded. A long Value ends in "…".
type Field struct{ Name, Value string }

// A Link is an address that the reader can follow. The addresses of pictures are none.
type Link struct {
	Text   string // of the anchor; empty for a picture, a form or an address that is written out
	Target string // as browsers read it, without userinfo and fragment; a long one ends in "…"
	Host   string // in A-labels, never cut; empty for mailto:, javascript: and the like
}

// A File is an attachment or a file inside one.
type File struct {
	Name string // "documents.zip/invoice.exe"; may be empty
	Type string // by its content: "pdf", "pe", "text"; empty: unknown
	Size int64  // decoded octets; 0 if it is encrypted
}

// unpacking bounds the memory for archives in all calls of Read together: 128 MiB, what one message may use.
var unpacking = unpack.NewMemory(128 << 20)

// Read returns the outline of a message. It fails only if message fails or ctx ends.
func Read(ctx context.Context, message io.Reader) (Outline, error) {
	c := newCollector()
	chain, err := filter.New(filter.Entry{Module: filter.Content{Memory: unpacking}}, filter.Entry{Module: c}, filter.Entry{Module: links.Module{}})
	if err != nil {
		return Outline{}, err
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(ctx, filter.Envelope{Size: -1})
	defer run.Close()
	stuck := run.Supervise(func() {
		run.Open(nil)
		_, err = io.Copy(runWriter{ctx, run}, struct{ io.Reader }{message}) // in pieces: no WriteTo
		if err == nil {
			run.Finish(ctx)
		}
	})
	if stuck != nil {
		return Outline{Partial: true}, nil // c may still be in use
	}
	if err != nil {
		return Outline{}, fmt.Errorf("read message: %w", err)
	}
	incomplete := slices.ContainsFunc(run.Findings(), leavesUnread)

	o := Outline{Header: chooseFields(c.header), Files: chooseFiles(c.files), Partial: incomplete || c.partial}
	o.Text, o.Hidden = c.preview.finish()
	all := c.listLinks()
	o.Links = chooseLinks(all)
	o.HeaderCut = len(o.Header) < len(c.header)
	o.MoreLinks, o.MoreFiles = len(all)-len(o.Links)+c.moreLinks, len(c.files)-len(o.Files)
	return o, nil
}

// A runWriter passes a message to the modules until ctx ends.
type runWriter struct {
	ctx context.Context
	run *filter.Run
}

func (w runWriter) Write(p []byte) (int, error) {
	w.run.Write(p)
	return len(p), w.ctx.Err()
}

// unreadRules are the defects that hide content.
var unreadRules = []string{
	mime.RuleNoBoundary, mime.RulePartial, mime.RuleSMIME, mime.RuleTNEF,
	unpack.RuleBroken, unpack.RuleUnread, unpack.RuleBomb, unpack.RuleSplit, unpack.RuleMethod, unpack.RuleUnsupported,
}

// leavesUnread reports whether a finding means that some of the message was not read.
func leavesUnread(f policy.Finding) bool {
	group, name, _ := strings.Cut(f.Rule, ".")
	return name == "failed" || f.Module == filter.Content{}.Name() &&
		(group == "limit" || group == "encrypted" || f.Class == policy.OverLimit || slices.Contains(unreadRules, f.Rule))
}

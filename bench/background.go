package main

import (
	"context"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"sluice/filter"
	"sluice/filter/attachment"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/internal/filter/learning"
	"sluice/internal/filter/learning/background"
	"sluice/internal/filter/learning/everyday"
	"sluice/internal/filter/sender"
	"sluice/internal/filter/starter"
)

// backgroundFolder has the background and its written examples, below the module's root.
const backgroundFolder = "internal/filter/learning/background"

var shippedBackground = shippedFile{
	command: "background", title: "background", path: backgroundFolder + "/features", content: background.File, mark: background.Magic,
	collections: []string{"nvdimm", "ceph", "ntb", "iscsi", "nouveau", "openbmc", "blinux", "campaigns", "notices", "parcels", "receipts", "family"},
	make:        makeBackground,
}

// makeBackground returns the file of a background with the written examples, and counts of the good stored mail.
func makeBackground(ctx context.Context, stored []*storedMail) (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	r, err := newFeatureReader()
	if err != nil {
		return "", err
	}
	written, err := r.readWritten(ctx, os.DirFS(filepath.Join(root, backgroundFolder, "examples")))
	if err != nil {
		return "", err
	}
	var public []background.Mail
	for _, m := range stored {
		if m.label != labelGood || m.header.isDamaged() {
			continue
		}
		proven := slices.Clone(m.origin.signers)
		if m.origin.spf == "pass" {
			proven = append(proven, domainOf(m.origin.from))
		}
		public = append(public, r.read(ctx, m.render(backgroundTime, "user@y.test"), proven...))
	}
	if err := ctx.Err(); err != nil {
		return "", err
	}
	return background.Make(written, public)
}

// backgroundTime is when all mail of the background arrives, so that the file does not depend on the day.
var backgroundTime = time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)

// A featureReader reads messages as "sluice learn" does.
type featureReader struct {
	sampler learning.Sampler
	chain   *filter.Chain
}

func newFeatureReader() (r *featureReader, err error) {
	learner := learning.New(learning.Config{Log: slog.New(slog.DiscardHandler)}, learning.Settings{})
	r = &featureReader{sampler: learning.Sampler{Learner: learner, Traced: true}}
	r.chain, err = filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: attachment.Module{}},
		filter.Entry{Module: headers.Module{Now: func() time.Time { return backgroundTime }}}, filter.Entry{Module: links.Module{}},
		sender.Module{Alone: true}.Entry(), filter.Entry{Module: &r.sampler})
	return r, err
}

// read returns the features of a message that some domains authenticate.
func (r *featureReader) read(ctx context.Context, message []byte, proven ...string) background.Mail {
	author := readAuthor(message)
	m := background.Mail{Sender: sender.NameOf(author, nil)}
	r.sampler.Unhashed, r.sampler.Proven, r.sampler.Other = &m, "", ""
	for _, domain := range proven {
		if r.sampler.Other = domain; registeredDomain(domain) == registeredDomain(domainOf(author)) {
			r.sampler.Proven = m.Sender
		}
	}
	passMessage(ctx, r.chain, message)
	return m
}

func readAuthor(message []byte) string {
	h, _ := splitMessage(message)
	return lastAddress(h.first("from"))
}

// readWritten returns the texts in a folder's good-*.tsv, and the whole messages in its *.txt.
func (r *featureReader) readWritten(ctx context.Context, folder fs.FS) (all []background.Mail, err error) {
	texts, err := starter.ReadWritten(folder)
	if err != nil {
		return nil, err
	}
	for _, x := range texts {
		all = append(all, background.Mail{Text: string(x.Text)})
	}
	names, _ := fs.Glob(folder, "*.txt") // the pattern is well-formed
	for _, name := range names {
		text, err := fs.ReadFile(folder, name)
		if err != nil {
			return nil, err
		}
		for _, m := range everyday.Parse(name, string(text), backgroundTime) {
			content := []byte(m.Content)
			proven := map[everyday.Proof][]string{everyday.Signed: {domainOf(readAuthor(content))}, everyday.BySPF: {domainOf(m.Sender)}}
			all = append(all, r.read(ctx, content, proven[m.Proof]...))
		}
	}
	return all, nil
}

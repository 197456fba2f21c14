package llmtrial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/filter"
	"sluice/filter/learning"
	"sluice/filter/llm"
	"sluice/policy"
)

// A Case is one message, as far as a trial needs it.
type Case struct {
	Name    string
	Spam    bool
	Stopped bool   // without a model
	Excerpt string // "": it has neither subject nor text

	isExample bool
}

func (c *Case) isAsked() bool { return c.Excerpt != "" && (!c.Stopped || c.isExample) }

// A Reader makes cases of messages. It asks nobody: no DNS, no scanner and no model.
type Reader struct {
	conf    *assemble.Loaded
	inForce *policy.Snapshot
	scanner *scan.Scanner
	built   assemble.Built
}

// ErrNoModel is an error of NewReader.
var ErrNoModel = errors.New("the configuration has no llm.url; to try a model, add --set llm.url=URL --set llm.model=NAME")

// NewReader returns a reader by the rules of conf. inForce says who has turned the model off. The caller must close it.
func NewReader(ctx context.Context, conf *assemble.Loaded, inForce *policy.Snapshot) (*Reader, error) {
	if conf.LLMSettings == nil {
		return nil, ErrNoModel
	}
	offline := *conf
	offline.File = new(*conf.File)
	offline.Antivirus.Engines = nil
	r := &Reader{conf: conf, inForce: inForce, scanner: &scan.Scanner{Ctx: ctx, Policy: inForce}}
	var err error
	if r.built, err = offline.Build(ctx, assemble.Shared{Delivered: true}); err != nil {
		return nil, err
	}
	r.scanner.Use(conf.NewSetup(inForce, r.built.Incoming.Chain), nil)
	return r, nil
}

// Close ends the reader's modules.
func (r *Reader) Close() {
	_ = r.scanner.Close() // it only fails if the command is interrupted
	r.built.Stop()
}

// Read returns the case of a stored message, without the marks of filters. An error says why the message must not be sent.
func (r *Reader) Read(name string, content []byte) (Case, error) {
	stored := learning.Restore(content, string(r.conf.Hostname), r.inForce.Scope(policy.Mailbox{}).SubjectMark(), r.conf.KnownSites)
	a := llm.Arrival{Policy: r.inForce, From: stored.From, Internal: stored.Internal, To: r.listOurs(stored.Recipients)}
	if len(r.listOurs(stored.Addressed)) == 0 { // a blind copy may have come by any address of its mailbox
		for _, m := range a.To {
			a.To = append(a.To, r.inForce.AliasesThrough(m)...)
		}
	}
	if stored.IsNull {
		stored.Message = append([]byte("Return-Path: <>\r\n"), stored.Message...)
	}
	var err error
	c := r.judge(name, stored.Message, func(m *llm.Message) string {
		if err = m.CheckPrivacy(a); err != nil {
			err = fmt.Errorf("%w, so nothing of it is sent", err)
			return ""
		}
		return m.Excerpt(stored.From.Name != "", stored.Recipients...)
	})
	return c, err
}

func (r *Reader) listOurs(addresses []string) (ours []policy.Mailbox) {
	for _, address := range addresses {
		m, err := policy.ParseMailbox(address)
		if err == nil && (r.inForce.Route(m.Domain) != nil || r.inForce.Receives(m)) {
			ours = append(ours, m)
		}
	}
	return ours
}

// dateField matches a header up to the end of its first Date.
var dateField = regexp.MustCompile(`\A((?:[^\r\n].*\n)*?)(?i:Date):[^\r\n]*`)

func (r *Reader) judge(name string, content []byte, excerpt func(*llm.Message) string) Case {
	if at := dateField.FindSubmatchIndex(content); at != nil { // or its age would count against it
		content = slices.Concat(content[:at[3]], []byte("Date: "+time.Now().Format(time.RFC1123Z)), content[at[1]:])
	}
	c := Case{Name: name}
	r.scanner.Finished = func(run *filter.Run) {
		if m := llm.OfRun(run); m != nil {
			c.Excerpt = excerpt(m)
		}
	}
	d := r.scanner.Scan(name, content).Disposition()
	c.Stopped = d.Action != policy.Deliver || d.Would != policy.Deliver
	return c
}

// A Sample keeps some of any number of messages. The same mail gives the same sample in any order, so that two models can be compared.
type Sample struct {
	Reader *Reader
	Size   int // of each label

	Found   int               // messages that it was given
	Private map[string]string // for each reason why messages must not be sent, the name of one

	kept [2][]rankedCase // good mail and spam, by rank
}

type rankedCase struct {
	Case
	rank uint64
}

// Add offers a message. It keeps no part of content.
func (s *Sample) Add(name string, content []byte, isSpam bool) {
	s.Found++
	kept, rank := &s.kept[0], xxh3.Hash(content)
	if isSpam {
		kept = &s.kept[1]
	}
	at, isCopy := slices.BinarySearchFunc(*kept, rank, func(c rankedCase, rank uint64) int { return cmp.Compare(c.rank, rank) })
	if isCopy || at >= s.Size {
		return
	}
	c, err := s.Reader.Read(name, content)
	if err != nil {
		if s.Private == nil {
			s.Private = map[string]string{}
		}
		s.Private[err.Error()] = name
		return
	}
	c.Spam = isSpam
	*kept = slices.Insert(*kept, at, rankedCase{c, rank})
	*kept = (*kept)[:min(len(*kept), s.Size)]
}

// Cases returns what was kept. Good mail and spam take turns.
func (s *Sample) Cases() (all []Case) {
	for i := range max(len(s.kept[0]), len(s.kept[1])) {
		for _, kept := range s.kept {
			if i < len(kept) {
				all = append(all, kept[i].Case)
			}
		}
	}
	return all
}

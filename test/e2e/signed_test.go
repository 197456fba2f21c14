package e2e

import (
	"math/rand/v2"
	"regexp"
	"testing"

	"sluice/mail/cms"
	"sluice/stream/mime"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// namedFiles collects the attachments of messages.
type namedFiles struct {
	parts   []*mime.Part
	content map[*mime.Part][]byte
}

var plainFileName = regexp.MustCompile(`^[\w. -]{1,60}$`)

func (*namedFiles) Open(*mime.Part)                {}
func (*namedFiles) Field(*mime.Part, mime.Field)   {}
func (*namedFiles) Defect(*mime.Part, mime.Defect) {}
func (f *namedFiles) Data(p *mime.Part, b []byte)  { f.content[p] = append(f.content[p], b...) }
func (f *namedFiles) Close(p *mime.Part) {
	// One signed case is a PDF, and mail as well, which mail programs open only inside a signature.
	if p.Encoding != cms.Encoding && len(p.Names) == 1 && plainFileName.MatchString(p.Names[0]) && len(f.content[p]) > 0 {
		f.parts = append(f.parts, p)
	}
}

// Each file of the hostile and the ordinary cases has the same verdict inside one or two signatures, in pieces of any size.
func TestSignatureKeepsVerdict(t *testing.T) {
	smtptest.Slow(t)
	files := &namedFiles{content: map[*mime.Part][]byte{}}
	collect := func(message []byte) {
		if len(message) < 100<<10 {
			parser := mime.Parser{Sink: files}
			parser.Write(message)
			parser.Close()
		}
	}
	for _, c := range hostile.Cases() {
		collect(c.Message)
	}
	for _, c := range hostile.Ordinary() {
		collect(c.Message)
	}
	s, random, seen := newHostileScanner(t, fakeEngines(t)), rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	for _, p := range files.parts {
		name, content := p.Names[0], files.content[p]
		if seen[name+string(content)] {
			continue
		}
		seen[name+string(content)] = true
		plain := s.scan(t, hostile.Attach(name, content))
		for range 1 + random.IntN(2) {
			name, content = name+".p7m", hostile.Sign(content, random.IntN(2)*random.IntN(1<<random.IntN(13)))
		}
		if signed := s.scan(t, hostile.Attach(name, content)); signed.Action != plain.Action || !plain.Refuses() && signed.Score != plain.Score {
			t.Errorf("%s: %v with %.1f points, but unsigned %v with %.1f", name, signed.Action, signed.Score, plain.Action, plain.Score)
			plain.log(t)
			signed.log(t)
		}
	}
	if len(seen) < 300 {
		t.Errorf("only %d files", len(seen))
	}
}

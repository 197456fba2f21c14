package antivirus

import (
	"time"

	"sluice/filter"
	"sluice/internal/pace"
	"sluice/stream/mime"
)

// locateWait bounds the search for the infected file: 1 s. The message is refused in any case, and
// its sender waits.
const locateWait = time.Second

// A locator finds the infected file after an engine has found malware in the message as a whole.
// The engine scans the attached files one by one, so that the refusal can name the file.
type locator struct {
	ballot *ballot
	ledger *ledger
	source *source    // the content of the current file
	at     *mime.Part // the current file; nil: none
	found  *filter.Part
}

// locate returns the infected file in a complete message, or nil if it finds none in time. Call it
// after all other scans, as it may cancel the ballot's context.
func (b *ballot) locate(message *Content) *filter.Part {
	defer time.AfterFunc(pace.Limit(locateWait), func() { b.cancel(errDeadline) }).Stop()
	l := locator{ballot: b, ledger: newLedger(&b.module.memory)}
	p := mime.Parser{Sink: &l}
	for l.found == nil {
		octets, err := message.Next(b.ctx)
		if err != nil {
			break
		}
		p.Write(octets)
	}
	if l.found == nil {
		p.Close()
	}
	if l.source != nil {
		l.source.finish(errDropped)
	}
	return l.found
}

// Open begins a part. Parts inside a file are not scanned by themselves.
func (l *locator) Open(p *mime.Part) {
	if l.at == nil && l.found == nil && p.Kind == mime.Leaf && len(p.Names) > 0 {
		l.at, l.source = p, newSource(l.ledger, nil, 0)
	}
}

// Data collects the file.
func (l *locator) Data(p *mime.Part, octets []byte) {
	if p == l.at {
		l.source.append(octets)
	}
}

// Close scans the file.
func (l *locator) Close(p *mime.Part) {
	if p != l.at {
		return
	}
	l.source.end(nil)
	content := l.source.open(l.ballot.engine.maxSize)
	if v := l.ballot.scan(content); v.Result == Infected {
		l.found = &filter.Part{Path: p.Path, Names: p.Names}
	}
	content.close()
	l.source.finish(nil)
	l.at, l.source = nil, nil
}

// Field does nothing.
func (*locator) Field(*mime.Part, mime.Field) {}

// Defect does nothing.
func (*locator) Defect(*mime.Part, mime.Defect) {}

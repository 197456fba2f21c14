package unpack

import (
	"bufio"

	"sluice/mail/unpack/rare"
)

// rareWhole and rareStream return openFuncs for containers that package rare reads.
func rareWhole(read func(out rare.Out, b []byte)) openFunc {
	return whole(func(out *emitter, b []byte) { read(rareOut{out}, b) })
}

func rareStream(read func(out rare.Out, r *bufio.Reader)) openFunc {
	return stream(func(out *emitter, r *bufio.Reader) { read(rareOut{out}, r) })
}

// A rareOut implements rare.Out with an emitter.
type rareOut struct{ out *emitter }

func (o rareOut) Name() []byte { return []byte(o.out.name) }

func (o rareOut) File(content []byte, names ...[]byte) bool {
	m := Member{Size: int64(len(content))}
	for _, name := range names {
		m.Names = addName(m.Names, name[:min(len(name), 2*NameSize)])
	}
	return o.out.add(m, content)
}

func (o rareOut) Listed(name []byte, size int64) bool {
	return o.out.add(Member{Names: []string{toUTF8(name, latin1)}, Size: size, Encrypted: true})
}

func (o rareOut) Folder() bool      { return o.out.b.entry() || o.out.alive() }
func (o rareOut) Link(url []byte)   { o.out.address(url) }
func (o rareOut) Charge(n int) bool { return o.out.charge(n) }
func (o rareOut) Alive() bool       { return o.out.b.inTime() || o.out.alive() }

func (o rareOut) Fault(f rare.Fault, detail string) {
	switch f {
	case rare.Unreadable:
		o.out.note(RuleUnsupported, Unsupported, detail)
	case rare.Split:
		o.out.note(RuleSplit, Unsupported, detail)
	default:
		o.out.broken(detail)
	}
}

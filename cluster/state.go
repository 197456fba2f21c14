package cluster

import (
	"encoding/binary"
	"errors"
	"time"
)

var (
	errStarting = errors.New("the entries of the other pods have not arrived yet")
	errDraining = errors.New("this pod is leaving the cluster")
)

// Ready returns nil if this pod may serve mail, because it has the entries of the other pods, or
// there are no others. Otherwise it returns the reason. After 15 s the pod is ready in any case.
func (p *Peer) Ready() error {
	switch State(p.state.Load()) {
	case Starting:
		return errStarting
	case Draining:
		return errDraining
	}
	return nil
}

// Remembers returns how far back this pod's memory reaches, including entries received from others.
// While that is less than a day, most senders are new to it.
func (p *Peer) Remembers() time.Duration {
	if p.engine != nil {
		return engineOf(p).remembers()
	}
	return p.clock.moment().since(moment(p.reach.Load()))
}

// extendReach records that this pod has the entries of n, so its memory reaches as far back as n's.
func (p *Peer) extendReach(n *node) {
	p.nodes.mu.Lock()
	reach := moment(n.card.reach)
	p.nodes.mu.Unlock()
	if from := p.clock.moment() - min(reach, beginning); from < moment(p.reach.Load()) {
		p.reach.Store(uint32(from))
	}
}

// setState changes this pod's state and announces it on all streams.
func (p *Peer) setState(s State) {
	p.state.Store(uint32(s))
	p.sendHello()
}

// sendHello sends this pod's card on all streams, and through Redis.
func (p *Peer) sendHello() {
	p.relay.announce(0)
	p.cards.Add(1) // before the streams are listed: see stream.hello
	p.nodes.scheduleHello()
}

func (p *Peer) card() card {
	return card{
		state:   State(p.state.Load()),
		port:    uint16(p.port.Load()),
		reach:   uint32(ticks(p.Remembers())),
		version: p.config.Version,
		config:  p.config.ConfigHash(),
		shared:  p.config.SharedHash(),
	}
}

// A State is the phase of a pod's life.
type State byte

const (
	Starting State = iota // it does not have the entries of the others yet
	Ready
	Draining // it stops soon, or another process takes over
	// Unreachable is a member without a stream to this pod. No pod reports itself as unreachable.
	Unreachable
)

var stateNames = [...]string{"starting", "ready", "draining", "unreachable", "unknown"}

// String returns the state in lower case.
func (s State) String() string { return stateNames[min(int(s), len(stateNames)-1)] }

// A card describes a pod to the others. It is sent through memberlist and on each stream.
//
//	format u8, state u8, port u16, reach u32, version, config and perhaps shared, each with its length
//	as u8; a newer version may append more
type card struct {
	state   State
	port    uint16 // for streams
	reach   uint32 // how far back its memory reaches, in ticks
	version string
	config  string // hash of the configuration
	shared  string // the same without the host's own settings; "": not known
}

const (
	cardFormat = 1
	// maxText is the greatest length of version and of config in a card: 40 bytes. memberlist
	// panics if a card is longer than 512 bytes, and sends it with many probes.
	maxText = 40
)

func (c card) encode(b []byte) []byte {
	b = append(b, cardFormat, byte(c.state))
	b = binary.BigEndian.AppendUint16(b, c.port)
	b = binary.BigEndian.AppendUint32(b, c.reach)
	texts := []string{c.version, c.config}
	if c.shared != "" {
		texts = append(texts, c.shared)
	}
	for _, text := range texts {
		text = text[:min(len(text), maxText)]
		b = append(append(b, byte(len(text))), text...)
	}
	return b
}

// readCard parses what encode wrote. ok is false for anything else.
func readCard(b []byte) (c card, ok bool) {
	if len(b) < 8 || b[0] != cardFormat {
		return card{}, false
	}
	c = card{state: State(b[1]), port: binary.BigEndian.Uint16(b[2:]), reach: binary.BigEndian.Uint32(b[4:])}
	b = b[8:]
	for _, text := range []*string{&c.version, &c.config} {
		if len(b) == 0 || len(b) < 1+int(b[0]) {
			return card{}, false
		}
		end := 1 + int(b[0])
		*text, b = string(b[1:end]), b[end:]
	}
	if len(b) > 0 && len(b) >= 1+int(b[0]) && b[0] <= maxText {
		c.shared = string(b[1 : 1+b[0]])
	}
	return c, true
}

// appendHello appends the body of a HELLO frame: the pod's name, the number of its last change,
// and its card.
//
//	name with its length as u8, last u64, card
func appendHello(b []byte, name string, last uint64, c card) []byte {
	b = append(append(b, byte(len(name))), name...)
	return c.encode(binary.BigEndian.AppendUint64(b, last))
}

func readHello(b []byte) (name string, last uint64, c card, ok bool) {
	if len(b) == 0 || b[0] == 0 || len(b) < 1+int(b[0]) {
		return "", 0, card{}, false
	}
	end := 1 + int(b[0])
	name = string(b[1:end])
	last, b, err := number(b[end:])
	if err != nil {
		return "", 0, card{}, false
	}
	c, ok = readCard(b)
	return name, last, c, ok
}

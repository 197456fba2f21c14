package cluster

import (
	"encoding/binary"
	"strconv"

	"sluice/cluster/seal"
)

// A packet is what one pod publishes to another, or to all. In Redis it is one octet with
// packetFormat, and then, sealed with the cluster's secret:
//
//	kind u8, flags u8, number u64, echo u64, from and to, each with its length as u8, body
//
// The body depends on the kind. Packets of an unknown format or kind are skipped.
//
//	hello  the sender's card
//	piece  id of the call u32, its kind u8, length of the whole u32, offset u32, data
//	grant  the same without data: the sender of the pieces may go on up to offset
type packet struct {
	kind   packetKind
	flags  byte
	number uint64 // counts the sender's packets, from 1
	echo   uint64 // number of a recent packet of the recipient; 0 in a packet to all
	from   string
	to     string // empty: all

	card card // of a hello

	// Of a piece or a grant.
	id            uint32
	call          byte
	total, offset int
	data          []byte
}

const packetFormat = 1

type packetKind byte

const (
	helloPacket packetKind = iota + 1
	piecePacket
	grantPacket
)

// Flags of a packet.
const (
	askBit   = 1 << iota // hello: answer with yours, as the sender may have missed some packets
	beatBit              // hello: it is the regular one
	byeBit               // hello: the sender leaves
	replyBit             // piece, grant: of an answer, not of a call
	noneBit              // piece: the called pod has no answer
)

func (p *packet) encode() []byte {
	b := binary.BigEndian.AppendUint64([]byte{byte(p.kind), p.flags}, p.number)
	b = binary.BigEndian.AppendUint64(b, p.echo)
	for _, name := range []string{p.from, p.to} {
		b = append(append(b, byte(len(name))), name...)
	}
	if p.kind == helloPacket {
		return p.card.encode(b)
	}
	b = append(binary.BigEndian.AppendUint32(b, p.id), p.call)
	b = binary.BigEndian.AppendUint32(b, uint32(p.total))
	return append(binary.BigEndian.AppendUint32(b, uint32(p.offset)), p.data...)
}

// readPacket parses what encode wrote. ok is false for anything else. The data is part of b.
func readPacket(b []byte) (p packet, ok bool) {
	if len(b) < 18 {
		return packet{}, false
	}
	p = packet{kind: packetKind(b[0]), flags: b[1], number: binary.BigEndian.Uint64(b[2:]), echo: binary.BigEndian.Uint64(b[10:])}
	b = b[18:]
	for _, name := range []*string{&p.from, &p.to} {
		if len(b) == 0 || len(b) < 1+int(b[0]) {
			return packet{}, false
		}
		*name, b = string(b[1:1+int(b[0])]), b[1+int(b[0]):]
	}
	switch {
	case p.from == "":
		return packet{}, false
	case p.kind == helloPacket:
		p.card, ok = readCard(b)
		return p, ok
	case p.kind != piecePacket && p.kind != grantPacket, p.to == "", len(b) < 13:
		return packet{}, false
	}
	total, offset := binary.BigEndian.Uint32(b[5:]), binary.BigEndian.Uint32(b[9:])
	if total > maxBody || offset > total || len(b[13:]) > int(total-offset) {
		return packet{}, false
	}
	p.id, p.call, p.total, p.offset, p.data = binary.BigEndian.Uint32(b), b[4], int(total), int(offset), b[13:]
	return p, true
}

// channels names the channels of one installation, and seals what is published there.
type channels struct {
	// all is the channel to all pods. It has the number of the database, as all databases of a
	// server share their channels.
	all  string
	keys seal.Keys
}

func newChannels(database int, secrets [][]byte) channels {
	return channels{"sluice:pods:" + strconv.Itoa(database), seal.New(secrets...)}
}

// of returns the channel to a pod, or to all if name is empty.
func (c channels) of(name string) string {
	if name == "" {
		return c.all
	}
	return c.all + ":" + name
}

func (c channels) purpose() string { return "packet " + strconv.Itoa(packetFormat) + " " + c.all }

func (c channels) seal(p *packet) []byte {
	return append([]byte{packetFormat}, c.keys.Seal(c.purpose(), p.encode())...)
}

// open returns the packet in a published text. foreign reports that the text has our format, but
// that none of our secrets opens it.
func (c channels) open(text string) (p packet, ok, foreign bool) {
	if text == "" || text[0] != packetFormat {
		return packet{}, false, false
	}
	plain, ok := c.keys.Open(c.purpose(), []byte(text[1:]))
	if !ok {
		return packet{}, false, true
	}
	p, ok = readPacket(plain)
	return p, ok, false
}

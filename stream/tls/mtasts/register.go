package mtasts

import (
	"crypto/sha256"
	"encoding/binary"
	"time"
)

// Registers are small values that all pods share. *cluster.Peer is one, and documents the methods.
type Registers interface {
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
	Get(kind byte, key [16]byte) (value []byte, ok bool)
}

// A policy in a register, with numbers in network order. A reader ignores other versions.
//
//	0 version  1 mode  2 partial  3 fetched, in Unix milliseconds  11 max_age, in seconds
//	15 length of the id  16 the id, then the patterns
const (
	registerVersion = 1
	registerHead    = 16
	registerOctets  = 512 // what a register holds: at least 38 patterns
)

func registerKey(domain string) [16]byte {
	sum := sha256.Sum256([]byte("mta-sts\x00" + domain))
	return [16]byte(sum[:16])
}

func (p *Policy) encode() []byte {
	b := binary.BigEndian.AppendUint64([]byte{registerVersion, byte(p.Mode), 0}, uint64(p.fetched.UnixMilli()))
	b = binary.BigEndian.AppendUint32(b, uint32(p.maxAge/time.Second))
	b = append(append(b, byte(len(p.id))), p.id...)
	for _, pattern := range p.patterns {
		if len(b)+len(pattern) > registerOctets {
			b[2] = 1
			break
		}
		b = append(b, pattern[:]...)
	}
	return b
}

// decode returns the policy in a register, or nil.
func decode(b []byte) *Policy {
	if len(b) < registerHead || b[0] != registerVersion || Mode(b[1]) > Enforce || len(b) < registerHead+int(b[15]) {
		return nil
	}
	id, rest := b[registerHead:registerHead+int(b[15])], b[registerHead+int(b[15]):]
	p := &Policy{
		Mode: Mode(b[1]), partial: b[2] != 0, id: string(id),
		fetched: time.UnixMilli(int64(binary.BigEndian.Uint64(b[3:]))), maxAge: time.Duration(binary.BigEndian.Uint32(b[11:])) * time.Second,
	}
	for ; len(rest) >= len(pattern{}); rest = rest[len(pattern{}):] {
		p.patterns = append(p.patterns, pattern(rest))
	}
	return p
}

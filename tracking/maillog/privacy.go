package maillog

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"hash"
	"net/netip"
	"strings"
	"sync"
	"unicode/utf8"

	"sluice/config"
	"sluice/mail/unpack"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
)

// A Privacy decides what a log line says about people. It is immutable.
type Privacy struct {
	level    string // pseudonym, domain, full, none
	clientIP string // full, net, none
	hashes   sync.Pool
}

// NewPrivacy returns the Privacy for these settings. Pseudonyms are made with key if c has no key.
func NewPrivacy(c config.Privacy, key []byte) *Privacy {
	if c.Key != "" {
		key = []byte(c.Key)
	}
	p := &Privacy{level: c.Level, clientIP: c.ClientIP}
	p.hashes.New = func() any { return &keyedHash{Hash: hmac.New(sha256.New, key)} }
	return p
}

// A keyedHash makes pseudonyms, one at a time.
type keyedHash struct {
	hash.Hash
	lower []byte
	sum   [sha256.Size]byte
}

// pseudonymOctets is the number of bytes of the HMAC in a pseudonym: 10, or 16 characters.
const pseudonymOctets = 10

// pseudonymText is Crockford's alphabet, without letters that look like digits.
var pseudonymText = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// AppendAddress appends an envelope address as the level allows: its pseudonym, with the domain at level
// domain; all of it at level full; "<>" for the null path. It must not be called at level none.
func (p *Privacy) AppendAddress(b []byte, path wire.Path) []byte {
	if path.IsNull() {
		return append(b, "<>"...)
	}
	if p.level == "full" {
		return appendClean(b, path.Bytes())
	}
	h := p.hashes.Get().(*keyedHash)
	defer p.hashes.Put(h)
	h.lower = appendLower(h.lower[:0], path.Bytes())
	h.Reset()
	h.Write(h.lower)
	b = pseudonymText.AppendEncode(b, h.Sum(h.sum[:0])[:pseudonymOctets])
	if p.level == "domain" && path.Domain() != "" {
		b = appendClean(append(b, '@'), path.Domain())
	}
	return b
}

// appendFile appends a file's name at level full, else "*" and its extension if known, or nothing.
func (p *Privacy) appendFile(b []byte, file policy.FileName) []byte {
	name := string(file)
	if p.level == "full" {
		return appendClean(b, cut(name))
	}
	ext := name[strings.LastIndexByte(name, '.')+1:]
	if unpack.ByExtension(ext) == "" {
		return b
	}
	return append(append(b, "*."...), strings.ToLower(ext)...)
}

// appendForeign appends a text from a peer, without addresses except at level full.
func (p *Privacy) appendForeign(b []byte, text string, rec *stream.Record) []byte {
	if p.level == "full" {
		return appendClean(b, cut(text))
	}
	return appendForeign(b, text, rec)
}

// appendHelo appends the client's HELO name, as the settings allow.
func (p *Privacy) appendHelo(b []byte, rec *stream.Record) []byte {
	return p.appendForeign(b, p.maskClient(rec.Helo, rec.Peer), nil)
}

// appendLower appends s in lower case. It allocates only for letters beyond ASCII.
func appendLower(b, s []byte) []byte {
	for i, c := range s {
		if c >= utf8.RuneSelf {
			return append(b, bytes.ToLower(s[i:])...)
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		b = append(b, c)
	}
	return b
}

// appendPeer appends a sender's IP address, with its port if the whole address is allowed.
func (p *Privacy) appendPeer(b []byte, peer netip.AddrPort) []byte {
	if p.clientIP == "full" {
		return netip.AddrPortFrom(peer.Addr().Unmap(), peer.Port()).AppendTo(b)
	}
	return p.appendIP(b, peer.Addr())
}

// appendIP appends a sender's IP address, its /24 or /48, or nothing, as the settings allow.
func (p *Privacy) appendIP(b []byte, addr netip.Addr) []byte {
	addr = addr.Unmap().WithZone("")
	switch p.clientIP {
	case "full":
		return addr.AppendTo(b)
	case "net":
		bits := 48
		if addr.Is4() {
			bits = 24
		}
		if net, err := addr.Prefix(bits); err == nil {
			return net.AppendTo(b)
		}
	}
	return b
}

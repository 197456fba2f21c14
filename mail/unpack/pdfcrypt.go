package unpack

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"hash"
	"slices"
)

// This is the standard security handler with an empty user password (ISO 32000-2
// section 7.6.4). Programs open such files without asking for a password.

// pdfPad fills passwords up to 32 bytes (section 7.6.4.3.2).
const pdfPad = "\x28\xBF\x4E\x5E\x4E\x75\x8A\x41\x64\x00\x4E\x56\xFF\xFA\x01\x08" +
	"\x2E\x2E\x00\xB6\xD0\x68\x3E\x80\x2F\x0C\xA9\xFE\x64\x53\x69\x7A"

// unlock finds the encryption dictionary and the key for an empty password.
func (p *pdf) unlock() {
	if !p.encrypt {
		return
	}
	var dicts []int
	for at := range places(p.data, "obj") {
		if len(dicts) == 64 || !p.out.b.inTime() {
			break
		}
		if num, _, ok := p.objectNumber(at); ok && slices.Contains(p.encryptRef[:min(len(p.encryptRef), 8)], num) {
			lex := pdfLexer{b: p.data, at: at + len("obj")}
			if lex.next().kind == pdfDictOpen {
				dicts = append(dicts, lex.at)
			}
			p.out.charge(lex.at - at) // objects may overlap
		}
	}
	if p.encryptAt > 0 {
		dicts = append(dicts, p.encryptAt)
	}
	for _, at := range dicts {
		if !p.out.alive() { // a key for AES-256 takes a millisecond
			return
		}
		s := make(pdfSecurity)
		s.read(&pdfLexer{b: p.data[at:min(at+64<<10, len(p.data))]}, "")
		if string(s["Filter"].text) != "Standard" {
			continue
		}
		for _, id := range append(p.ids, nil) { // older writers omit the identifier
			if key := s.key(id); key != nil {
				p.cipher = &pdfCipher{key: key, streams: s.method("StmF"), text: s.method("StrF")}
				return
			}
			if s["R"].n >= 5 { // its key does not depend on the identifier
				break
			}
		}
	}
	p.out.note(RuleEncryptedDoc, Middle, "")
}

// pdfSecurity is an encryption dictionary: its values by their keys. Those in
// nested dictionaries have keys such as "CF/StdCF/CFM".
type pdfSecurity map[string]pdfToken

// read reads a dictionary after its opening brackets. The prefix is added to its keys.
func (s pdfSecurity) read(lex *pdfLexer, prefix string) {
	const most = 256 // values; some 15 are in use
	for key := ""; len(s) < most; {
		switch t := lex.next(); {
		case t.kind == pdfEnd, t.kind == pdfDictClose:
			return
		case t.kind == pdfDictOpen && len(prefix) < most:
			s.read(lex, prefix+key+"/")
			key = ""
		case t.kind == pdfName && key == "":
			key = string(t.text)
		default:
			s[prefix+key] = t
			key = ""
		}
	}
}

// method returns the encryption method of streams (StmF) or strings (StrF), as in pdfCipher.
func (s pdfSecurity) method(of string) string {
	filter := string(s[of].text)
	switch {
	case s["V"].n < 4:
		return "V2"
	case filter == "Identity" || filter == "":
		return "None"
	}
	return string(s["CF/"+filter+"/CFM"].text)
}

// key returns the key of a file with this identifier, or nil if it needs a
// password.
func (s pdfSecurity) key(id []byte) []byte {
	version, revision, owner, user := s["V"].n, s["R"].n, s["O"].decode(256), s["U"].decode(256)
	if revision >= 5 {
		return s.key256(user, revision)
	}
	n := 5
	if length := s["Length"].n; version >= 4 {
		n = 16
	} else if version >= 2 && length >= 40 && length <= 128 {
		n = length / 8
	}
	if len(owner) < 32 || len(user) < 16 {
		return nil
	}
	var plain []byte // set if metadata is not encrypted
	if revision >= 4 && string(s["EncryptMetadata"].text) == "false" {
		plain = []byte{0xFF, 0xFF, 0xFF, 0xFF}
	}
	key := hashed(md5.New(), []byte(pdfPad), owner[:32], binary.LittleEndian.AppendUint32(nil, uint32(s["P"].n)), id, plain)
	if revision < 3 {
		key = key[:n]
		if len(user) >= 32 && bytes.Equal(rc4ed(key, []byte(pdfPad)), user[:32]) {
			return key
		}
		return nil
	}
	for range 50 {
		key = hashed(md5.New(), key[:n])
	}
	key = key[:n]
	check := hashed(md5.New(), []byte(pdfPad), id)
	for i := range 20 {
		k := bytes.Clone(key)
		for j := range k {
			k[j] ^= byte(i)
		}
		check = rc4ed(k, check)
	}
	if bytes.Equal(check, user[:16]) {
		return key
	}
	return nil
}

func rc4ed(key, b []byte) []byte {
	plain := make([]byte, len(b))
	if c, err := rc4.NewCipher(key); err == nil {
		c.XORKeyStream(plain, b)
	}
	return plain
}

// key256 is like key, for AES-256 (section 7.6.4.3.4 algorithm 2.A).
func (s pdfSecurity) key256(user []byte, revision int) []byte {
	hash := pdfHash
	if revision == 5 {
		hash = func(_, salt []byte) []byte { return hashed(sha256.New(), salt) }
	}
	key := bytes.Clone(s["UE"].decode(256))
	if len(user) < 48 || len(key) < 32 || !bytes.Equal(hash(nil, user[32:40]), user[:32]) ||
		!uncbc(hash(nil, user[40:48]), make([]byte, 16), key[:32]) {
		return nil
	}
	return key[:32]
}

// pdfHash is algorithm 2.B for a user password. It ends within some 300 rounds,
// since the last byte of a round is compared with the round's number.
func pdfHash(password, salt []byte) []byte {
	k := hashed(sha256.New(), password, salt)
	for i := 0; ; i++ {
		e := bytes.Repeat(slices.Concat(password, k), 64)
		block, err := aes.NewCipher(k[:16])
		if err != nil {
			return nil
		}
		cipher.NewCBCEncrypter(block, k[16:32]).CryptBlocks(e, e)
		mod := 0
		for _, c := range e[:16] {
			mod += int(c)
		}
		k = hashed([]func() hash.Hash{sha256.New, sha512.New384, sha512.New}[mod%3](), e)
		if i >= 63 && int(e[len(e)-1]) <= i-31 {
			return k[:32]
		}
	}
}

// A pdfCipher decrypts strings and streams.
type pdfCipher struct {
	key           []byte
	streams, text string // methods: "V2", "AESV2", "AESV3", "None"
}

// open decrypts a string or stream of an object (section 7.6.3). It returns nil if b is damaged.
func (c *pdfCipher) open(b []byte, num, gen int, text bool) []byte {
	method := c.streams
	if text {
		method = c.text
	}
	key := c.key
	if method == "V2" || method == "AESV2" {
		salt := []byte{byte(num), byte(num >> 8), byte(num >> 16), byte(gen), byte(gen >> 8)}
		if method == "AESV2" {
			salt = append(salt, "sAlT"...)
		}
		key = hashed(md5.New(), c.key, salt)[:min(len(c.key)+5, 16)]
	}
	switch method {
	case "V2":
		return rc4ed(key, b)
	case "AESV2", "AESV3":
		if len(b) < 32 {
			return nil
		}
		plain := bytes.Clone(b[16 : len(b)/16*16])
		if !uncbc(key, b[:16], plain) {
			return nil
		}
		if pad := int(plain[len(plain)-1]); pad >= 1 && pad <= 16 {
			plain = plain[:len(plain)-pad]
		}
		return plain
	}
	return b
}

package unpack

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"encoding/xml"
	"hash"
	"strings"
)

// Excel has a default password: it opens workbooks that are encrypted with it
// without asking, so their content is hidden only from scanners ([MS-OFFCRYPTO]
// section 2.3.4, [MS-XLS] section 2.2.10).

const (
	officePassword = "VelvetSweatshop"
	// maxSpin is the largest number of rounds in which a password is hashed: 100,000,
	// as in Office's files. They take 50 ms. Files that ask for more stay encrypted.
	maxSpin = 100_000
	// maxLocks is the largest number of documents in a message on which the password is tried: 4.
	maxLocks = 4
	// lockInfo is the longest description of an encryption that is read:
	// 64 KiB. Office writes 2 KiB.
	lockInfo = 64 << 10
	// lockSegment is the size of the pieces in which a package is encrypted (section 2.3.4.15).
	lockSegment = 4096
)

// unlock emits the content of an encrypted package if Excel's default password
// opens it. It returns false if the package stays locked.
func (o *office) unlock(pack *cfbNode) bool {
	o.charge(len(o.c.entries)) // each of them may be a package
	for i := range o.c.entries {
		n := &o.c.entries[i]
		if n.kind != cfbStream || n.parent != pack.parent || !strings.EqualFold(n.name, "EncryptionInfo") {
			continue
		}
		o.b.locks++
		if o.b.locks > maxLocks {
			return false
		}
		var open func(b []byte)
		o.read(n, lockInfo, func(info []byte) { open = officeKey(info) })
		return open != nil && o.unpackage(pack, open)
	}
	return false
}

// unpackage emits the package, which open decrypts in place. It returns false
// if the package is too short or there is no memory.
func (o *office) unpackage(pack *cfbNode, open func([]byte)) bool {
	runs := o.c.runs(pack)
	size := int64(total(runs))
	if size < 8 || !o.reserve(size) {
		return false
	}
	defer o.b.free(size)
	b := bytes.Join(runs, nil)
	plain := b[8:]
	plain = plain[:len(plain)/aes.BlockSize*aes.BlockSize]
	open(plain)
	plain = plain[:min(le64(b, 0), uint64(len(plain)))]
	o.add(Member{Names: []string{"package"}, Size: int64(len(plain))}, plain)
	return true
}

// officeKey returns a function that decrypts a package in place, or nil if the default
// password is wrong or the encryption unknown. Info is the stream EncryptionInfo.
func officeKey(info []byte) func([]byte) {
	major, minor := le16(info, 0), le16(info, 2)
	switch {
	case len(info) < 12:
	case major == 4 && minor == 4:
		return agileKey(info[8:])
	case major >= 2 && major <= 4 && minor == 2:
		return standardKey(info[8:])
	}
	return nil
}

// spun returns the hash of salt and password, hashed again with each round's number.
func spun(h hash.Hash, salt []byte, rounds int) []byte {
	h.Reset()
	h.Write(salt)
	for _, c := range []byte(officePassword) {
		h.Write([]byte{c, 0})
	}
	sum := h.Sum(make([]byte, 4, 4+h.Size()))
	for i := range rounds {
		binary.LittleEndian.PutUint32(sum, uint32(i))
		h.Reset()
		h.Write(sum)
		sum = h.Sum(sum[:4])
	}
	return sum[4:]
}

// standardKey is like officeKey, for standard encryption (sections 2.3.4.5 to 2.3.4.9).
func standardKey(b []byte) func([]byte) {
	size := int(le32(b, 0))
	if len(b) < 4 || size < 32 || size > len(b)-4 {
		return nil
	}
	bits := int(le32(b, 4+16))
	v := b[4+size:]
	if len(v) < 4+16+16+4+32 || bits != 128 && bits != 192 && bits != 256 {
		return nil
	}
	key := sha1.Sum(append(spun(sha1.New(), v[4:20], 50_000), 0, 0, 0, 0))
	var derived []byte
	for _, fill := range []byte{0x36, 0x5C} {
		pad := bytes.Repeat([]byte{fill}, 64)
		for i, c := range key {
			pad[i] ^= c
		}
		sum := sha1.Sum(pad)
		derived = append(derived, sum[:]...)
	}
	block, err := aes.NewCipher(derived[:bits/8])
	if err != nil {
		return nil
	}
	open := func(b []byte) {
		for ; len(b) >= aes.BlockSize; b = b[aes.BlockSize:] {
			block.Decrypt(b, b)
		}
	}
	input, want := bytes.Clone(v[20:36]), bytes.Clone(v[40:72])
	open(input)
	open(want)
	if sum := sha1.Sum(input); !bytes.Equal(sum[:], want[:sha1.Size]) {
		return nil
	}
	return open
}

// An agileSalt is one set of parameters in the XML of section 2.3.4.10.
type agileSalt struct {
	Salt   string `xml:"saltValue,attr"`
	Bits   int    `xml:"keyBits,attr"`
	Hash   string `xml:"hashAlgorithm,attr"`
	Cipher string `xml:"cipherAlgorithm,attr"`
	Mode   string `xml:"cipherChaining,attr"`
	Spin   int    `xml:"spinCount,attr"`
	Input  string `xml:"encryptedVerifierHashInput,attr"`
	Want   string `xml:"encryptedVerifierHashValue,attr"`
	Key    string `xml:"encryptedKeyValue,attr"`
}

// agileHashes has the hashes by their names in the XML.
var agileHashes = map[string]func() hash.Hash{
	"SHA1": sha1.New, "SHA-1": sha1.New, "SHA256": sha256.New, "SHA384": sha512.New384, "SHA512": sha512.New,
}

// usable reports whether all parameters are those that Office uses.
func (a *agileSalt) usable() bool {
	return a.Cipher == "AES" && a.Mode == "ChainingModeCBC" && agileHashes[a.Hash] != nil &&
		(a.Bits == 128 || a.Bits == 192 || a.Bits == 256)
}

// Block keys of section 2.3.4.13.
const (
	agileInput = "\xFE\xA7\xD2\x76\x3B\x4B\x9E\x79"
	agileWant  = "\xD7\xAA\x0F\x6D\x30\x61\x34\x4E"
	agileValue = "\x14\x6E\x0B\xE7\xAB\xAC\xD0\xD6"
)

// agileKey is like officeKey, for agile encryption (sections 2.3.4.10 to 2.3.4.15).
func agileKey(b []byte) func([]byte) {
	var info struct {
		Data agileSalt   `xml:"keyData"`
		Keys []agileSalt `xml:"keyEncryptors>keyEncryptor>encryptedKey"`
	}
	if xml.Unmarshal(b, &info) != nil || len(info.Keys) == 0 || !info.Data.usable() {
		return nil
	}
	k := &info.Keys[0] // the key for a password comes first
	if !k.usable() || k.Spin < 0 || k.Spin > maxSpin {
		return nil
	}
	salt, h := decode64(k.Salt), agileHashes[k.Hash]()
	sum := spun(h, salt, k.Spin)
	open := func(purpose, packed string) []byte {
		key := append(hashed(h, sum, []byte(purpose)), bytes.Repeat([]byte{0x36}, 32)...)
		plain := decode64(packed)
		if !uncbc(key[:k.Bits/8], salt, plain) {
			return nil
		}
		return plain
	}
	input, want, key := open(agileInput, k.Input), open(agileWant, k.Want), open(agileValue, k.Key)
	if right := hashed(h, input); len(want) < len(right) || !bytes.Equal(right, want[:len(right)]) || len(key) < info.Data.Bits/8 {
		return nil
	}
	key, salt, h = key[:info.Data.Bits/8], decode64(info.Data.Salt), agileHashes[info.Data.Hash]()
	return func(b []byte) {
		for i := uint32(0); len(b) > 0; i++ {
			n := min(lockSegment, len(b))
			uncbc(key, hashed(h, salt, binary.LittleEndian.AppendUint32(nil, i)), b[:n])
			b = b[n:]
		}
	}
}

func hashed(h hash.Hash, parts ...[]byte) []byte {
	h.Reset()
	for _, p := range parts {
		h.Write(p)
	}
	return h.Sum(nil)
}

// decode64 decodes base64.
func decode64(s string) []byte { return new(loose64).append(nil, []byte(s)) }

// uncbc decrypts AES-CBC in place. An initialisation vector of another size than a block
// is cut, or filled with 0x36. It returns false if the size of the key or of b is invalid.
func uncbc(key, iv, b []byte) bool {
	block, err := aes.NewCipher(key)
	if err != nil || len(b)%aes.BlockSize != 0 || len(b) == 0 {
		return false
	}
	full := bytes.Repeat([]byte{0x36}, aes.BlockSize)
	copy(full, iv)
	cipher.NewCBCDecrypter(block, full).CryptBlocks(b, b)
	return true
}

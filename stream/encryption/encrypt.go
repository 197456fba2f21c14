package encryption

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/smallstep/pkcs7"
)

// The library has no other way to choose. Its default is DES, and OpenSSL cannot read its GCM.
func init() { pkcs7.ContentEncryptionAlgorithm = pkcs7.EncryptionAlgorithmAES256CBC }

// encodedSize returns room enough for n octets, encrypted and in lines of base64. 16 KiB are for the
// session key and the framing.
func encodedSize(n int64) int64 { return n*14/10 + 16<<10 }

// CountMemory returns the most that is reserved to encrypt a message of this size with so many keys.
func CountMemory(size int64, keys int) int64 {
	if keys == 0 {
		return 0
	}
	return smimeCopies*size + int64(keys)*encodedSize(size)
}

// pgpHead and pgpTail surround the armour (RFC 3156 section 4). They need the boundary.
const (
	pgpHead = "MIME-Version: 1.0\r\n" +
		"Content-Type: multipart/encrypted; protocol=\"application/pgp-encrypted\";\r\n\tboundary=\"%[1]s\"\r\n\r\n" +
		"--%[1]s\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n\r\n" +
		"--%[1]s\r\nContent-Type: application/octet-stream; name=\"encrypted.asc\"\r\n" +
		"Content-Disposition: inline; filename=\"encrypted.asc\"\r\n\r\n"
	pgpTail = "\r\n\r\n--%s--\r\n"
)

func encryptPGP(e entity, to *openpgp.Entity, r *room, now time.Time) (net.Buffers, error) {
	content := append(net.Buffers{e.innerHeader()}, e.body...)
	size := encodedSize(pieces(content).size())
	if err := r.reserve(size + int64(len(e.outer))); err != nil {
		return nil, err
	}
	boundary := rand.Text()
	out := lineWriter(fmt.Appendf(make([]byte, 0, size), pgpHead, boundary))
	armour, err := armor.Encode(&out, "PGP MESSAGE", nil)
	if err != nil {
		return nil, fmt.Errorf("begin the armour: %w", err)
	}
	// Without IsBinary the recipient's program changes line ends, also in attachments.
	plain, err := openpgp.Encrypt(armour, []*openpgp.Entity{to}, nil, &openpgp.FileHints{IsBinary: true},
		&packet.Config{DefaultCipher: packet.CipherAES256, Time: func() time.Time { return now }})
	if err != nil {
		return nil, fmt.Errorf("encrypt the session key: %w", err)
	}
	for _, p := range content {
		for some := range slices.Chunk(p, writeSize) {
			if _, err := plain.Write(some); err != nil {
				return nil, fmt.Errorf("encrypt: %w", err)
			}
		}
	}
	if err := plain.Close(); err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	if err := armour.Close(); err != nil {
		return nil, fmt.Errorf("end the armour: %w", err)
	}
	madePGP.Inc()
	return net.Buffers{e.outer, fmt.Appendf(out, pgpTail, boundary)}, nil
}

// writeSize is the most that the library gets at once, as it makes copies: 32 KiB.
const writeSize = 32 << 10

// A lineWriter collects text, with CRLF for each LF.
type lineWriter []byte

func (w *lineWriter) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		text, ended := bytes.CutSuffix(line, []byte("\n"))
		*w = append(*w, text...)
		if ended {
			*w = append(*w, crlf...)
		}
	}
	return len(p), nil
}

// smimeHead comes before the base64 (RFC 8551 section 3.3).
const smimeHead = "MIME-Version: 1.0\r\n" +
	"Content-Type: application/pkcs7-mime; smime-type=enveloped-data;\r\n\tname=\"smime.p7m\"\r\n" +
	"Content-Transfer-Encoding: base64\r\nContent-Disposition: attachment; filename=\"smime.p7m\"\r\n\r\n"

const (
	// smimeCopies is how often the content is in memory before it is encoded: once in one piece, and
	// three times in the library.
	smimeCopies = 4
	// lineOctets become a line of 76 characters (RFC 2045 section 6.8).
	lineOctets = 57
	// mostPadding is a block of AES. With room for it the library makes no further copy.
	mostPadding = 16
)

func encryptSMIME(e entity, to *x509.Certificate, r *room) (net.Buffers, error) {
	header := e.innerHeader()
	size := int64(len(header)) + e.body.size()
	if err := r.needScratch(smimeCopies * size); err != nil {
		return nil, err
	}
	if err := r.reserve(encodedSize(size) + int64(len(e.outer))); err != nil {
		return nil, err
	}
	der, err := pkcs7.Encrypt(e.body.join(header, mostPadding), []*x509.Certificate{to})
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	out := append(make([]byte, 0, encodedSize(size)), smimeHead...)
	for line := range slices.Chunk(der, lineOctets) {
		out = append(base64.StdEncoding.AppendEncode(out, line), crlf...)
	}
	madeSMIME.Inc()
	return net.Buffers{e.outer, out}, nil
}

package dedup

import (
	"bytes"
	"strings"
	"sync"

	"github.com/zeebo/blake3"
)

// A Header describes a header block for comparing it with that of another attempt.
type Header struct {
	Sum  Sum // of all octets in their order, but for those of trace fields
	Size int // octets read, with the empty line
	// HasID is set if there is a Message-ID with a value. Without one, a Received field may be all
	// that tells two equal alarms of a device apart.
	HasID bool
}

// ReadHeader reads the header at the beginning of a message. Two headers have the same Sum if they
// differ only in trace fields and signatures. It does not allocate.
func ReadHeader(message []byte) Header { return readHeader(message, isTrace) }

// ReadRelayedHeader is ReadHeader for the mail of a relay client, whose Sum covers only the fields that
// say what the message is. Such a server may stamp each attempt with any field, and it is no stranger
// who could pass another message off as a retry.
func ReadRelayedHeader(message []byte) Header {
	return readHeader(message, func(name []byte) bool {
		const content = "Content-"
		return !isAmong(name, relayedFields) && !bytes.EqualFold(name[:min(len(name), len(content))], []byte(content))
	})
}

var relayedFields = []string{"Message-ID", "Date", "From", "Reply-To", "To", "Cc", "Subject"}

// SumShown is like the Sum of ReadHeader, but also leaves out the private fields ("X-") that mail
// programs do not show. It is for releases, where a miss is the greater harm: if a sender stamps
// each attempt with a field of its own, no release would ever let its mail through.
func SumShown(message []byte) Sum {
	return readHeader(message, func(name []byte) bool {
		return isTrace(name) || len(name) > 2 && name[0]|0x20 == 'x' && name[1] == '-' && !isAmong(name, shownPrivate)
	}).Sum
}

// traceFields are written by servers on a message's way, some of them anew at each attempt. They
// say how it has come, not what it is.
var traceFields = []string{
	"Received", "Return-Path", // RFC 5322 section 3.6.7
	"Received-SPF", "Authentication-Results", // RFC 7208 section 9.1, RFC 8601 section 2.1
	"DKIM-Signature", "DomainKey-Signature", // RFC 6376 section 3.5, RFC 4870
	"ARC-Seal", "ARC-Message-Signature", "ARC-Authentication-Results", // RFC 8617 section 4.1
	// QUIRK: Gmail has trace fields and a signature of its own.
	"X-Received", "X-Google-DKIM-Signature", "X-Google-Smtp-Source", "X-Gm-Message-State", "X-Gm-Gg",
}

// shownPrivate are the private fields that common mail programs show or act on.
var shownPrivate = []string{
	"X-Priority", "X-MSMail-Priority", "X-Message-Flag", "X-Face", "X-Image-URL", "X-Confirm-Reading-To",
	"X-Sender", "X-Original-From", "X-Original-Sender", "X-Mailer", "X-Label",
}

func isTrace(name []byte) bool { return isAmong(name, traceFields) }

// isAmong reports whether names has a field's name, in any case.
func isAmong(name []byte, names []string) bool {
	for _, one := range names {
		if len(one) == len(name) && strings.EqualFold(one, string(name)) {
			return true
		}
	}
	return false
}

// hashers are pooled because one takes 10 KiB.
var hashers = sync.Pool{New: func() any { return blake3.New() }}

// readHeader hashes a header without the fields whose names skip chooses. From the first malformed
// field on nothing is left out: a mail program may take the rest for the body, and show it.
func readHeader(message []byte, skip func(name []byte) bool) Header {
	block := cutHeader(message)
	h := Header{Size: len(block)}
	hash := hashers.Get().(*blake3.Hasher)
	defer hashers.Put(hash)
	hash.Reset()
	done := 0 // octets that were hashed or left out
	for at := 0; ; {
		name, size := measureField(block[at:])
		switch {
		case size == 0:
			_, _ = hash.Write(block[done:]) // never fails
			hash.Sum(h.Sum[:0])
			return h
		case skip(name):
			_, _ = hash.Write(block[done:at])
			done = at + size
		case bytes.EqualFold(name, []byte("Message-ID")):
			h.HasID = h.HasID || len(bytes.Trim(block[at+len(name)+1:at+size], "<> \t\r\n")) > 0
		}
		at += size
	}
}

// cutHeader returns a message up to the end of its first empty line, or all of it.
func cutHeader(message []byte) []byte {
	if bytes.HasPrefix(message, []byte("\r\n")) {
		return message[:2]
	}
	if i := bytes.Index(message, []byte("\n\r\n")); i >= 0 {
		return message[:i+3]
	}
	return message
}

// measureField returns the name of the field at the beginning of p, and its size with all folded
// lines. size is 0 unless the field is well-formed (RFC 5322 section 2.2): it has a name, and no
// line of it is blank or has a NUL, a bare CR or a bare LF.
func measureField(p []byte) (name []byte, size int) {
	n := 0
	for n < len(p) && p[n] > ' ' && p[n] <= '~' && p[n] != ':' {
		n++
	}
	if n == 0 || n == len(p) || p[n] != ':' {
		return nil, 0
	}
	for size == 0 || size < len(p) && (p[size] == ' ' || p[size] == '\t') {
		line := p[size : size+bytes.IndexByte(p[size:], '\n')+1]
		if len(line) < 2 || bytes.IndexByte(line, '\r') != len(line)-2 || bytes.IndexByte(line, 0) >= 0 ||
			len(bytes.TrimSpace(line)) == 0 {
			return nil, 0
		}
		size += len(line)
	}
	return p[:n], size
}

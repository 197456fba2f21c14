package unpack

import "bufio"

// When Office saves a document with macros as a web page (.mht), it puts them
// into a part of their own: a compound file, packed by zlib, after a header
// that begins with the word ActiveMime. There is no specification; Office 2003
// to 365 write and read this form.

const (
	activeMimeMark = "ActiveMime\x00"
	// activeMimeSize is the offset of the packed data in files that Office wrote.
	// Malicious files may have it elsewhere.
	activeMimeSize = 0x32
	// activeMimeMost bounds the offset at which the packed data is searched for: 1 KiB.
	activeMimeMost = 1 << 10
)

// readActiveMime emits the compound file.
func readActiveMime(out *emitter, r *bufio.Reader) {
	head, _ := r.Peek(activeMimeMost)
	begins := func(at int) bool { // a zlib header with a valid window size
		return at < len(head) && isZlib(head[at:]) && head[at]>>4 < 8
	}
	at := activeMimeSize
	if !begins(at) {
		at = 0x22A // seen in malicious files
	}
	if !begins(at) {
		for at = len(activeMimeMark); at < len(head) && !(head[at] == 0x78 && begins(at)); at++ {
		}
	}
	if at >= len(head) {
		out.broken("header")
		return
	}
	_, _ = r.Discard(at)
	zlibStream(out, r, []string{"editdata.ole"})
}

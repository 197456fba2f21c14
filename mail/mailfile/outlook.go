package mailfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/richardlehane/mscfb"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// compoundMagic begins a compound file ([MS-CFB]): a .msg, or a document of Office before 2007.
const compoundMagic = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"

// maxEntries is the largest number of entries in a .msg; a recipient or attachment takes 5 to 15. The memory of
// mscfb grows with the square of their number if they are nested.
const maxEntries = 4096

var (
	errDamaged = errors.New("an Outlook .msg or Office file that is damaged or cut off")
	errEntries = fmt.Errorf("an Outlook .msg with more properties than the limit, %d", maxEntries)
)

// Properties ([MS-OXPROPS]).
const (
	propClass, propSubject, propHeader, propMessageID = 0x001A, 0x0037, 0x007D, 0x1035
	propReferences, propInReplyTo                     = 0x1039, 0x1042
	propSent, propDelivered, propCreated              = 0x0039, 0x0E06, 0x3007
	propAuthorName, propAuthor, propAuthorSMTP        = 0x0042, 0x0065, 0x5D02
	propSenderName, propSender, propSenderSMTP        = 0x0C1A, 0x0C1F, 0x5D01
	propRecipientType, propName, propEmail, propSMTP  = 0x0C15, 0x3001, 0x3003, 0x39FE
	propText, propRTF, propHTML                       = 0x1000, 0x1009, 0x1013
	propData, propShortName, propLongName             = 0x3701, 0x3704, 0x3707
	propMediaType, propContentID                      = 0x370E, 0x3712
	propInternetPage, propMessagePage                 = 0x3FDE, 0x3FFD
)

// Types of properties, and the names in a storage ([MS-OXMSG] section 2.2).
const (
	typeInteger, typeObject, typeString8, typeString, typeTime, typeBinary = 0x0003, 0x000D, 0x001E, 0x001F, 0x0040, 0x0102

	fixedStream, recipientPrefix, attachmentPrefix = "__properties_version1.0", "__recip_version1.0_", "__attach_version1.0_"
)

func streamName(id, kind int) string { return fmt.Sprintf("__substg1.0_%04X%04X", id, kind) }

// An object is a message, a recipient or an attachment: a storage with properties.
type object struct {
	streams  map[string][]byte
	children map[string]*object
	lead     int               // octets before the properties of fixed size
	page     encoding.Encoding // of its 8-bit strings; nil: unknown
}

func (r *Reader) readOutlook(s source) error {
	// Outlook keeps the text several times, and in UTF-16.
	file, err := readAtMost(s.in, 2*int64(r.Limit)+1<<20, r.tooLarge())
	if err != nil {
		return err
	}
	root, err := parseCompound(file)
	if err != nil {
		return err
	}
	class := strings.ToUpper(root.text(propClass))
	switch {
	case class == "" && root.streams[fixedStream] == nil:
		return NotMessage("an Office document")
	case slices.ContainsFunc([]string{"IPM.CONTACT", "IPM.DISTLIST", "IPM.APPOINTMENT", "IPM.STICKYNOTE", "IPM.ACTIVITY", "IPM.TASK"},
		func(c string) bool { return class == c || strings.HasPrefix(class, c+".") }):
		return NotMessage("a contact, appointment, task or note of Outlook")
	}
	root.lead = 32
	c := composer{limit: r.Limit, tooLarge: r.tooLarge()}
	message, err := c.compose(root, 0)
	if err == nil {
		r.give(s.name, message)
	}
	return err
}

// A directoryGuard fails once more sectors have been read than a directory of maxEntries has.
type directoryGuard struct {
	*bytes.Reader
	left int
	off  bool
}

func (g *directoryGuard) ReadAt(p []byte, at int64) (int, error) {
	if !g.off && len(p) > 4 { // the links between sectors are read singly
		g.left -= len(p)
		if g.left < 0 {
			return 0, errEntries
		}
	}
	return g.Reader.ReadAt(p, at)
}

// parseCompound returns the root storage of a compound file.
func parseCompound(file []byte) (root *object, err error) {
	defer func() {
		if recover() != nil { // mscfb trusts some numbers of the file
			root, err = nil, errDamaged
		}
	}()
	const entrySize, headerAndTables = 128, 16 << 10
	guard := &directoryGuard{Reader: bytes.NewReader(file), left: maxEntries*entrySize + headerAndTables}
	doc, err := mscfb.New(guard)
	guard.off = true
	if guard.left < 0 {
		return nil, errEntries
	} else if err != nil {
		return nil, errDamaged
	}
	root = &object{}
	left := int64(len(file)) // streams that share sectors must not multiply the file
	for _, f := range doc.File[1:] {
		if f.FileInfo().IsDir() {
			continue
		}
		left -= f.Size
		if left < 0 {
			return nil, errDamaged
		}
		if len(f.Path) > 2*maxEmbedded+2 {
			return nil, errEmbedded
		}
		data := make([]byte, f.Size)
		if _, err := io.ReadFull(f, data); err != nil {
			return nil, errDamaged
		}
		root.put(f.Path, f.Name, data)
	}
	return root, nil
}

func (o *object) put(path []string, name string, data []byte) {
	for _, level := range path {
		if o.children == nil {
			o.children = map[string]*object{}
		}
		if o.children[level] == nil {
			o.children[level] = &object{lead: 8}
		}
		o = o.children[level]
	}
	if o.streams == nil {
		o.streams = map[string][]byte{}
	}
	o.streams[name] = data
}

// list returns the recipients or attachments of a message.
func (o *object) list(prefix string) (all []*object) {
	for _, name := range slices.Sorted(maps.Keys(o.children)) {
		if strings.HasPrefix(name, prefix) {
			o.children[name].page = o.page
			all = append(all, o.children[name])
		}
	}
	return all
}

// text returns the first of these string properties that is not empty.
func (o *object) text(ids ...int) string {
	for _, id := range ids {
		s := decode(o.streams[streamName(id, typeString)], unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM))
		if s == "" {
			s = decode(o.streams[streamName(id, typeString8)], o.page)
		}
		if s != "" {
			return s
		}
	}
	return ""
}

// fixed returns a property of fixed size, or 0. Each has 16 octets: type, id, flags and value.
func (o *object) fixed(id, kind int) uint64 {
	all := o.streams[fixedStream]
	for at := o.lead; at+16 <= len(all); at += 16 {
		if binary.LittleEndian.Uint32(all[at:]) == uint32(id)<<16|uint32(kind) {
			return binary.LittleEndian.Uint64(all[at+8:])
		}
	}
	return 0
}

func (o *object) integer(id int) int { return int(uint32(o.fixed(id, typeInteger))) }

// date returns when a message was written, in the form of a header, or "".
func (o *object) date() string {
	const ticks, secondsTo1970 = 10_000_000, 11_644_473_600 // of a FILETIME
	for _, id := range []int{propSent, propDelivered, propCreated} {
		if t := o.fixed(id, typeTime); t != 0 {
			return time.Unix(int64(t/ticks)-secondsTo1970, 0).UTC().Format(time.RFC1123Z)
		}
	}
	return ""
}

// decode returns b in UTF-8, without the zeros at its end.
func decode(b []byte, from encoding.Encoding) string {
	if from == nil || from == unicode.UTF8 {
		// QUIRK: Outlook names the code page in which a message came, but keeps its strings in that of Windows.
		from = charmap.Windows1252
		if utf8.Valid(b) {
			from = encoding.Nop
		}
	}
	b, _ = from.NewDecoder().Bytes(b) // it replaces what is invalid
	return string(bytes.TrimRight(b, "\x00"))
}

var pageNames = map[int]string{866: "ibm866", 932: "shift_jis", 936: "gbk", 949: "euc-kr", 950: "big5", 10000: "macintosh", 20866: "koi8-r",
	21866: "koi8-u", 50220: "iso-2022-jp", 50221: "iso-2022-jp", 50222: "iso-2022-jp", 51932: "euc-jp", 51949: "euc-kr", 54936: "gb18030", 65001: "utf-8"}

// findCodePage returns the encoding with a number of Windows, or nil.
func findCodePage(number int) encoding.Encoding {
	name := pageNames[number]
	switch {
	case number > 28590 && number <= 28606:
		name = fmt.Sprint("iso-8859-", number-28590)
	case name == "":
		name = fmt.Sprint("windows-", number)
	}
	e, _ := htmlindex.Get(name)
	return e
}

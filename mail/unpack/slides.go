package unpack

import "bytes"

// PowerPoint 97 to 2003 keeps embedded files and macros of a presentation as
// compound files inside its one stream: records of type ExOleObjStg ([MS-PPT]
// section 2.10.34).
const (
	slidesObject = "\x11\x10" // the type of the record
	slidesHead   = 8          // size of a record's header
	slidesPlain  = 0x00       // first byte of the header: the compound file is not packed
	slidesPacked = 0x10       // likewise: it is packed by zlib, after its size
)

// slides emits the compound files in a presentation. It searches for them,
// since the table of their offsets may be wrong in a hostile file.
func (o *office) slides(b []byte) {
	for at := range places(b, slidesObject) {
		if !o.alive() {
			return
		}
		if at < 2 || len(b) < at-2+slidesHead || b[at-1] != 0 {
			continue
		}
		body := b[at-2+slidesHead:]
		body = body[:min(int64(le32(b, at+2)), int64(len(body)))]
		switch {
		case b[at-2] == slidesPlain && bytes.HasPrefix(body, []byte(ole2Magic)):
			o.add(Member{Size: int64(len(body))}, body)
		case b[at-2] == slidesPacked && len(body) > 4 && isZlib(body[4:]):
			o.packedObject(body[4:])
		}
	}
}

// packedObject emits a compound file that is packed.
func (o *office) packedObject(b []byte) {
	d := decoding{out: o.emitter}
	defer d.close()
	in, err := d.inflate(o.counted(bytes.NewReader(b)), true)
	if err == nil && o.open(Member{Size: -1}) {
		_, err := o.copy(in)
		o.fault(err, "object")
		o.close()
	}
}

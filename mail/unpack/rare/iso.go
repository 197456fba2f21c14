package rare

import (
	"bytes"
	"encoding/binary"
)

// Layout of a disc (ECMA-119).
const (
	isoSector = 2048
	isoFirst  = 16 // sector of the first volume descriptor
	isoRecord = 33 // size of a directory record before its name
	isoRoot   = 156
	isoFolder = 2    // flag of a record
	isoDepth  = 64   // folders in folders; ISO 9660 allows 8
	isoLast   = 0xFF // type of the last descriptor
	isoMain   = 1
	isoJoliet = 2 // names in UTF-16
)

// An isoReader lists the files on a disc.
type isoReader struct {
	out  Out
	disc []byte
	seen map[isoExtent]bool // folders already listed: some discs have circles
}

type isoExtent struct {
	sector, size uint32
	kind         byte
}

// ISO emits the names of the files in a disc image, but does not read their content.
func ISO(out Out, disc []byte) {
	out.Fault(Unreadable, "")
	z := &isoReader{out: out, disc: disc, seen: make(map[isoExtent]bool)}
	for sector := uint32(isoFirst); ; sector++ {
		d := z.read(sector, isoSector)
		if len(d) < isoSector || string(d[1:6]) != "CD001" || d[0] == isoLast {
			return
		}
		if d[0] == isoMain || d[0] == isoJoliet {
			z.folder(extentOf(d[isoRoot:], d[0]), "", 0)
		}
	}
}

func extentOf(record []byte, kind byte) isoExtent {
	return isoExtent{binary.LittleEndian.Uint32(record[2:]), binary.LittleEndian.Uint32(record[10:]), kind}
}

// read returns size bytes that begin at a sector, or fewer if the disc ends there.
func (z *isoReader) read(sector, size uint32) []byte {
	off := min(int64(sector)*isoSector, int64(len(z.disc)))
	return z.disc[off:min(off+int64(size), int64(len(z.disc)))]
}

// folder lists the files in a folder and in all folders below it.
func (z *isoReader) folder(e isoExtent, path string, depth int) {
	if z.seen[e] || depth > isoDepth {
		z.out.Fault(Damaged, "folders")
		return
	}
	z.seen[e] = true
	b := z.read(e.sector, e.size)
	if len(b) < int(e.size) {
		z.out.Fault(Damaged, "names")
	}
	z.out.Charge(len(b))
	for len(b) > 0 && z.out.Alive() {
		n := int(b[0])
		if n == 0 { // records do not cross sectors
			b = b[min(len(b), max(1, len(b)%isoSector)):]
			continue
		}
		if n > len(b) || n < isoRecord || isoRecord+int(b[32]) > n {
			z.out.Fault(Damaged, "names")
			return
		}
		z.record(b[:n], e.kind, path, depth)
		b = b[n:]
	}
}

// record lists a file, or reads a folder.
func (z *isoReader) record(b []byte, kind byte, path string, depth int) {
	name, e := isoName(b[isoRecord:isoRecord+int(b[32])], kind), extentOf(b, kind)
	switch {
	case name == "": // the folder itself and the one above
	case b[25]&isoFolder == 0:
		z.out.Listed([]byte(path+name), int64(e.size))
	case z.out.Folder():
		z.folder(e, path+name+"/", depth+1)
	}
}

// isoName returns a name without its version, or "" for the folder itself and the one above.
func isoName(b []byte, kind byte) string {
	if len(b) == 1 && b[0] <= 1 {
		return ""
	}
	if kind == isoJoliet {
		b = fromUTF16(b)
	}
	if i := bytes.LastIndexByte(b, ';'); i > 0 {
		b = b[:i]
	}
	return string(bytes.TrimSuffix(b, []byte(".")))
}

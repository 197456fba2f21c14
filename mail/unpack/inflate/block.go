package inflate

// Types of blocks (RFC 1951 section 3.2.3).
const (
	blockStored = iota
	blockFixed
	blockDynamic
)

// block reads the header of a block.
func (d *Decoder) block() {
	if !d.need(3) {
		return
	}
	kind := d.bits >> 1 & 3
	d.final = d.bits&1 != 0
	d.drop(3)
	switch kind {
	case blockStored:
		d.storedHeader()
	case blockFixed:
		f := fixed()
		d.lit, d.dist, d.alone = &f.lit, &f.dist, 0
	case blockDynamic:
		d.dynamicHeader()
	default:
		d.corrupt()
	}
}

// storedHeader reads the length of stored data (section 3.2.4).
func (d *Decoder) storedHeader() {
	d.drop(d.n & 7)
	if !d.need(32) {
		return
	}
	size, not := uint16(d.bits), uint16(d.bits>>16)
	d.drop(32)
	if size != ^not {
		d.corrupt()
		return
	}
	d.unread()
	d.stored = int(size)
}

// copyStored copies stored data from the buffer.
func (d *Decoder) copyStored() {
	if d.pos == len(d.in) && !d.more() {
		return
	}
	end := min(d.out+d.stored, limit)
	n := copy(d.window[d.out:end], d.in[d.pos:])
	d.out += n
	d.pos += n
	d.stored -= n
}

// codeOrder is the order in which a block stores the lengths of the codes that
// encode code lengths (section 3.2.7).
var codeOrder = [19]uint8{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}

// dynamicHeader reads the codes of a block that has its own (section 3.2.7).
func (d *Decoder) dynamicHeader() {
	if !d.need(14) {
		return
	}
	lits, dists, lengths := int(d.bits&31)+257, int(d.bits>>5&31)+1, int(d.bits>>10&15)+4
	d.drop(14)
	if lits > maxLit || dists > maxDist {
		d.corrupt()
		return
	}
	var lens [19]uint8
	for _, i := range codeOrder[:lengths] {
		if !d.need(3) {
			return
		}
		lens[i] = uint8(d.bits & 7)
		d.drop(3)
	}
	var table [1 << lengthBits]uint32
	if !makeTable(table[:], lengthBits, lens[:], litEntries[:], nil) {
		d.corrupt()
		return
	}
	if !d.codeLengths(&table, d.lens[:lits+dists]) {
		return
	}
	if !makeTable(d.ownLit[:], litBits, d.lens[:lits], litEntries[:], nil) ||
		!makeTable(d.ownDis[:], distBits, d.lens[lits:lits+dists], distEntries[:], nil) {
		d.corrupt()
		return
	}
	d.lits, d.alone = lits, pairsAfter
	d.lit, d.dist = &d.ownLit, &d.ownDis
}

// codeLengths reads the lengths of codes, with their repetitions, into lens. The table
// decodes them like literals. If it returns false the stream has ended, with d.err.
func (d *Decoder) codeLengths(table *[1 << lengthBits]uint32, lens []uint8) bool {
	for i := 0; i < len(lens); {
		e := table[d.bits&(1<<lengthBits-1)]
		if l := uint(e & usedMask); e&isLiteral == 0 {
			d.corrupt()
			return false
		} else if l > d.n {
			if !d.need(d.n + 1) {
				return false
			}
			continue
		} else {
			d.drop(l)
		}
		var c uint8 // the length that is repeated
		var least, extra uint
		switch sym := uint8(e >> literal); sym {
		default:
			lens[i] = sym
			i++
			continue
		case 16:
			if i == 0 {
				d.corrupt()
				return false
			}
			c, least, extra = lens[i-1], 3, 2
		case 17:
			least, extra = 3, 3
		case 18:
			least, extra = 11, 7
		}
		if !d.need(extra) {
			return false
		}
		n := int(least + uint(d.bits)&(1<<extra-1))
		d.drop(extra)
		if n > len(lens)-i {
			d.corrupt()
			return false
		}
		for end := i + n; i < end; i++ {
			lens[i] = c
		}
	}
	return true
}

//go:build !purego

package mime

// decodeGroupLines is decodeGroups, but may also skip CRLFs between groups, which mean nothing.
func decodeGroupLines(dst, src []byte) (read, wrote int) {
	if hasAVX2 {
		read, wrote = decodeGroupsAVX2(dst, src, &base64Vectors)
		if read > 0 {
			return read, wrote
		}
	}
	return decodeGroups(dst, src)
}

// decodeGroupsAVX2 decodes up to 32 octets at a time. It leaves the ends of dst and src.
//
//go:noescape
func decodeGroupsAVX2(dst, src []byte, tables *[4][16]byte) (read, wrote int)

// base64Vectors are the tables of decodeGroupsAVX2. A character is plain if its row, by its low four
// bits, has the bit of its column, by the high ones. Its value is itself plus the offset of its column;
// "/" shares a column with "+" and takes the offset before it.
var base64Vectors = func() [4][16]byte {
	var rows, columns, offsets [16]byte
	for c := range byte(0x80) {
		columns[c>>4] = 1 << (c >> 4)
		value := base64Table[3][c]
		if value >= 64 {
			continue
		}
		rows[c&15] |= columns[c>>4]
		if c == '/' {
			offsets[c>>4-1] = byte(value) - c
		} else {
			offsets[c>>4] = byte(value) - c
		}
	}
	order := [16]byte{2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12} // of the octets in four groups
	return [...][16]byte{rows, columns, offsets, order}
}()

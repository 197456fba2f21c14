// Package inflate decodes DEFLATE (RFC 1951), the compression of zip, gzip,
// zlib and PDF, which takes most of the time that attachments cost.
//
//	bufio.Reader --> Decoder.Next --> pieces of its window, until io.EOF
//	             --> Decode --> the same, for a function
//
// A Decoder reads its input from the buffer of the bufio.Reader, and not a byte
// more than the stream has, so that what follows can be read there next. It
// returns slices of its window. So neither input nor output is copied.
//
// It decodes every stream that zlib and compress/flate decode, and returns all
// bytes before damaged data. The caller reads headers and checksums.
//
// decoder.go has the Decoder and its input, block.go the headers of blocks,
// symbols.go the symbols in them, table.go the tables by which codes are decoded.
package inflate

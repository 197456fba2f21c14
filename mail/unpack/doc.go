// Package unpack takes containers apart in memory: archives, compressed files,
// office documents, PDF. It also detects the real type of a file.
//
// Detect returns the types of some content by its first bytes. Open returns a
// Reader for a container. Write the container's bytes to it as they arrive, and
// it reports the members to a Sink:
//
//	Detect --> Open --> Reader.Write --> Sink.Open, Data, Close
//	                                     Sink.Note, Link
//
// A Reader opens one layer. For the next one, pass a member's bytes to Detect
// and Open again, with the same Budget. A Budget limits what one message may
// cost, and a Memory limits the memory of all messages together. No function
// returns an error: content that cannot be opened is reported as a Note.
//
// # Files
//
// The API: reader.go, budget.go, memory.go, and format.go with a row for each
// format. To add one, write its reader and its row. detect.go, marks.go and
// textmarks.go detect the type of content; carve.go finds containers hidden in
// other content.
//
// A reader gets an emitter (emitter.go), which reports to the Sink within the
// budget, and the container in one of two ways: as a stream, by a coroutine that
// sleeps until the next block is written (puller.go), or as a whole (holder.go).
// Readers share decoding.go, text.go, base64.go and addresses.go.
//
// The readers:
//
//	compressed  gzip (also zlib), decoding (also bzip2), zstd, xz, lzma
//	zip         zip (local headers), zipheader, zipscan (data of unknown size),
//	            zipdirectory (compares the directory with the local headers)
//	7z          sevenzip, sevendir (the directory), sevenfolder (the decoders)
//	RAR         rar, rarblocks, rarwalk (finds data that needs too much memory or time)
//	archives    tar
//	Office      ole2 (the compound file), office (its streams), ovba, vba, outlook,
//	            slides, officelock, oleobject; ooxml, xlsb, wordfield, activemime;
//	            rtf; sylk
//	PDF         pdf, pdflex, pdfobject, pdfstream, pdffilter, pdfcrypt, pdflaunch, pdfemit
//	text        contentline (calendars, contacts), shortcut, pgp
//
// Package rare reads containers that are rare in mail, such as disc images; rare.go connects
// it to this package. Package inflate decodes DEFLATE, which takes most of the time.
package unpack

// Package mailfile reads messages from files as mail programs and servers save them.
//
// It finds out what a file is from its content, again after each layer of packing, and gives each message with
// CRLF line ends. It never writes a file, and does not judge the form of a message: that is for the filters.
//
//	reader.go    the Reader, its limits, and the way from a file to its messages
//	kind.go      what a file is
//	folder.go    folders, Maildirs, and what is left out of them
//	packed.go    compressed files and archives
//	text.go      encodings, line ends, mbox and .emlx
//	outlook.go   the properties of Outlook's .msg
//	compose.go   a MIME message from these properties
//	rtf.go       the text or HTML in Outlook's RTF
package mailfile

// Package mailfile reads messages from files as mail programs and servers save them.
//
// It finds out what a file is from its content, again after each layer of packing, and gives each message with
// CRLF line ends. It never writes a file, and does not judge the form of a message: that is for the filters.
// A Sorter reads the same for learning, and finds which mail is good, spam or sent.
//
//	reader.go    the Reader, its limits, and the way from a file to its messages
//	kind.go      what a file is
//	folder.go    folders, Maildirs, and what is left out of them
//	packed.go    compressed files and archives
//	zipstream.go a zip archive that is read as it arrives
//	text.go      encodings, line ends, mbox and .emlx
//	outlook.go   the properties of Outlook's .msg
//	compose.go   a MIME message from these properties
//	rtf.go       the text or HTML in Outlook's RTF
//	sorter.go    the Sorter, and its way through folders and archives; sorting.go: what it has found
//	role.go      what the name of a folder says; marks.go: what the flags and labels of a message say
package mailfile

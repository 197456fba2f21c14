// Package textfile reads text as editors, shells and spreadsheets save it.
//
//	read.go    reading a file up to a limit
//	decode.go  encodings, byte order marks and line ends
//	trim.go    white space and invisible characters
//
// It knows UTF-8, UTF-16 and UTF-32. It does not guess a code page, since a wrong guess changes a name unnoticed.
package textfile

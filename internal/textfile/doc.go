// Package textfile reads text as editors, shells and spreadsheets save it.
//
//	read.go    reading a file up to a limit
//	decode.go  encodings, byte order marks and line ends
//	trim.go    white space and invisible characters
//
// It reads UTF-8, and UTF-16 with its mark. It guesses no encoding, since a wrong guess changes a name unnoticed.
package textfile

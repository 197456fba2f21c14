// Package hostile makes messages that try to get past a filter: at least one for each known way to
// hide content from scanners in mail, archives and documents, and messages that try to exhaust a
// scanner. It is for tests only. It implements all formats from their specifications and shares no
// code with the program.
//
//	Cases()      messages that must be detected, refused or at least noted
//	Resources()  messages that must be processed in bounded time and memory
//	Ordinary()   good mail that resembles hostile mail and must be delivered
//
// The hidden content is mostly the EICAR test file. It is assembled at run time, so that no virus
// scanner objects to these source files. Messages have no dot-stuffing, and their lines end in CRLF.
package hostile

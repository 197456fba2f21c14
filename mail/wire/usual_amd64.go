//go:build !purego

package wire

import "golang.org/x/sys/cpu"

var hasAVX2 = cpu.X86.HasAVX2

// skipUsualLines returns the length of some whole lines at the start of p, perhaps of none. p must begin
// at the start of a line. These lines have no Fault, and no dot follows any of them, so lines.scan
// would read them without a change to its state.
func skipUsualLines(p []byte) int {
	if !hasAVX2 || len(p) <= step || p[0] == '\n' {
		return 0
	}
	return measureUsualLines(p, maxTextLine-step)
}

// measureUsualLines reads p in steps of 32 octets, each compared with its successor, and returns the
// offset after the last LF in them. It stops before a step that has a NUL, a CR without an LF after it,
// another octet than CR before an LF, or a dot after an LF. It also stops if a line has more than
// longest octets before a step. p must be longer than a step.
//
//go:noescape
func measureUsualLines(p []byte, longest int) int

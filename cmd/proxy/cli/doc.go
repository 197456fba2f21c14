// Package cli has the commands: their flags, what they print, and their exit codes. A command is in the file with its
// name; those that only ask the running process are in operate.go.
//
// The tests here need something private, or share their fixtures with one that does. The others are in test/e2e.
package cli

// Package e2e has the tests of the whole program. They call cli.Run, start the test binary as the program, or put its
// parts together as it does.
package e2e

// Package backend declares all that the console and the quarantine need of the configuration in force.
//
// Their exported interfaces are released and cannot grow, so what later features need is declared
// here. The program asserts at compile time that it has all of it: a method that stops matching fails
// the build, and does not turn a feature off. Another program's Site may have any of the small
// interfaces, and gets defaults for the others.
package backend

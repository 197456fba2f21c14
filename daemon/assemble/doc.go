// Package assemble reads and checks a configuration, and builds the chains of modules from it.
//
// Load checks every setting and reads the files that the settings name. It starts nothing, so commands use it as
// the running proxy does. Build then makes the chains from the table of modules in table.go. It may start
// processes, and stops them if it fails.
package assemble

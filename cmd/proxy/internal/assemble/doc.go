// Package assemble turns a configuration into the chains of modules. Load checks and starts nothing; Build may
// start processes, and stops them if it fails.
//
//	table.go    one row a module: name, origins, rules, check, build
//	load.go     Load, and the modules' checks that read files
//	build.go    Build, what it gets from the program, and what it returns
//	modules.go  the modules' settings; senders.go: of those that remember senders
//	plugins.go  other people's modules: their files and their start
//	rules.go    the rules that belong to no module's package, and the reference of all
package assemble

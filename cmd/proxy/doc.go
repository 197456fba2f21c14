// Command proxy is Sluice's only binary, installed as sluice: the proxy itself, and the commands for it.
//
// This package has the commands: their flags, what they print, and their exit codes. A command is in the file with its
// name; those that only ask the running process are in operate.go.
//
// The work is done below internal. Of the three main packages there, each knows only the later ones:
//
//   - daemon is the running proxy. It opens its services, and hands each what it needs.
//   - site alone holds the configuration in force.
//   - assemble reads and checks the file. It also has the table of all modules.
//
// The others each serve a single task. Among them are:
//
//   - setup writes the first configuration, and a container's at each start. It also writes the settings of a language
//     model that has passed its test, and Dovecot's files for Junk.
//   - tcptable and account find out which account of the host has sent a command to the admin address.
//   - copies asks the running proxy for the copies of a message, and junk has doveadm move them.
package main

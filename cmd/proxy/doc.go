// Command proxy is Sluice's only binary, installed as sluice: the proxy itself, and the commands for it. The running proxy
// is package daemon, and the tests of the whole program are in test/e2e.
//
// Below this folder are the commands, and the packages that each serve a single task of theirs:
//
//   - cli has the commands: their flags, what they print, and their exit codes.
//   - setup writes the first configuration, and a container's at each start. It also writes the settings of a language
//     model that has passed its test, and Dovecot's files for Junk.
//   - demo has the servers and the mail of "sluice demo".
//   - copies asks the running proxy for the copies of a message, and junk has doveadm move them.
//   - llmtrial tries a language model on examples, or on a site's own mail.
//   - usage writes the manual page and the completion scripts.
package main

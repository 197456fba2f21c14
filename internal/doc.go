// Package internal has no code. Below it are small tools that know nothing of mail:
//
//	language                                the translations of pages, digests and replies
//	manual                                  renders and searches the manual, and cites its pages
//	textfile, pemfile                       read files in the forms in which people save them
//	secrets                                 removes keys from texts that errors quote
//	conn, hostaddr, ipaddr                  a TCP connection; this host's and a site's own addresses
//	pace, deadline, stack                   pauses, contexts and stacks of goroutines
//	cpulimit                                bounds the processor time of calls that cannot be interrupted
//	byteset, casefold, lowercase, escaping  search, compare and decode text
//	shell                                   quotes the words of commands
//	version                                 the number of this release
package internal

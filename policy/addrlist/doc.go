// Package addrlist finds addresses, domains and networks in what people type, paste and export.
//
//	read.go     Read: a text, line by line
//	limit.go    Import: the same within limits
//	note.go     what was left out or is doubtful, and why
//	table.go    columns and their headings
//	column.go   what each column means, as guessed or as somebody has chosen
//	people.go   mailboxes with their further addresses, and aliases
//	aliasfile.go the entries of /etc/aliases
//	switch.go   columns that switch a row off
//	card.go     vCard and LDIF
//	password.go files of accounts, and their passwords
//	line.go     which words of a line are entries, and which are names or remarks
//	action.go   words of other programs' lists, such as REJECT
//	token.go    the words of a line
//	find.go     Find: every address in a sentence or a bounce
//
// Package policy decides what a valid entry is. Nothing that looks like an address is dropped without a Note,
// except in a comment.
package addrlist

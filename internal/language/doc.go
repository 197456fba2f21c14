// Package language translates what mailbox users and refused senders read.
//
// The English sentence is the key. Code and templates are written in English, and JSON, logs and SMTP replies
// stay so. texts/en.json lists the sentences, and the other files there have their translations.
//
//	{1}, {2}   an argument of Text or Count
//	{n}        a number, which chooses the plural form
//	[words]    the words of a link
//
// Text also takes finished English, such as the text of an error. It recognises sentences by these placeholders:
//
//	{word}     an address or a name, without spaces
//	{text}     anything
//	{reason}   a clause, which is translated as well
//
// A sentence without a translation stays English. language.go chooses a language, text.go translates, and
// format.go writes dates and numbers.
package language

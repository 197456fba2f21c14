// Package mailquery reads what people type or paste into the search for mail: ids, addresses, dates
// and words, alone or in a sentence or a bounce in any language.
//
//	read.go    Read, and what it returns
//	clean.go   undoes what mail programs and keyboards do to a text
//	id.go      finds the ids of messages and sessions
//	date.go    finds dates; clock.go reads the time after one
//	span.go    dates as the ends of a span, as in "since yesterday"
//	weekday.go a weekday that stands for a date
//	names.go   months, weekdays and small words in nine languages
//
// Package addrlist finds the addresses. Nothing here searches: package console chooses among the
// ways in which a text can be meant.
package mailquery

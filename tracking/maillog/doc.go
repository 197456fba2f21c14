// Package maillog records what became of each transaction: a line in the log, for people and for parsers, and
// an outcome for the console.
//
// Both are made from a stream.Record. No content of a message is logged, and addresses only
// as far as the settings allow.
//
//	record.go       Recorder, and the fields of a line
//	fields.go       values for log/slog, which writes JSON and key=value; postfix.go: lines like Postfix's
//	privacy.go      pseudonyms for addresses; foreign.go: texts from peers
//	lines.go        Ring, which writes lines in the background
//	tracking.go     Tracker, which makes the outcomes for the console
package maillog

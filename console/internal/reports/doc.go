// Package reports has the console's pages on which people teach the filter: reports of spam and of wanted mail, their
// list, and uploads of stored mail. Other subjects make and undo their reports through it.
package reports

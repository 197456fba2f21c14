// Package mail has the console's lists of mail, and what is told about one message: the search, the lists of held mail,
// copies and waiting mail, the table and the review of staff, the view of one message, and the page for a refused sender.
//
// It reads the history itself. It gets held mail from package heldmail, and reports through package reports.
package mail

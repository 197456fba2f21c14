// Package heldmail is the console's only way to held mail, copies and waiting mail. A Mail is what one person may list,
// read, download or release of these, and records his access to another's mail.
//
// It also has the pages that need no history: the links in digests, downloads, restoring and erasure. The lists are in
// package mail, as staff work on them in the same table as on all other mail.
package heldmail

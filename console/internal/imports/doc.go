// Package imports reads senders, mailboxes and aliases that people paste or upload, within the same limits for pages and
// programs, and shows a preview before they are saved. The subject whose page has the form decides what is new, and saves it.
package imports

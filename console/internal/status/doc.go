// Package status has the console's pages on the state of the installation: its problems, the checklist that ends shadow
// mode, and the senders whose outgoing mail is suspended.
package status

// Package flow finds out whether wanted mail arrives, from what its senders get.
//
// A part can be healthy by every test and still take no mail, so a Watch trusts none: it counts, for each route and direction,
// the messages that Sluice meant to deliver and could not. docs/monitoring.md#the-headline has the rules for operators.
// Nothing here reads a clock, and nothing of a message is kept.
package flow

// Package flow finds out whether wanted mail arrives, from what its senders get.
//
// A part can be healthy by every test and still take no mail, so a Watch trusts none. It goes by what has changed, for each
// domain, server and direction: mailboxes that took mail no longer do. gradeStreak is the rule.
// Nothing here reads a clock. Of the messages, only one recipient of each streak is kept, in memory, for a probe.
package flow

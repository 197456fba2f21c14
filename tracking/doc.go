// Package tracking remembers the outcome of each message, and finds it again. Outcomes are in the
// memory of all pods, and sealed in stores if there are any.
//
// Each pod holds its own outcomes in a ring, and drops the oldest. It keeps held mail once more, by itself
// and without most of its retries. A pod that stops gives its outcomes to others. A search asks all pods
// and the stores, the newest day first, and merges their answers.
//
// Outcomes are packed into segments of 1 MiB without pointers. Pods exchange segments, and write new
// outcomes to the stores every few seconds. There small objects are merged, sorted by tenant, and
// deleted when they are old.
//
// # Below it
//
//	maillog               the line in the log for each transaction
//	stats                 counts by tenant and day, and the weekly summary
//	flow                  notices when wanted mail does not arrive
//	explain, remedy       why a message was stopped, and which entry would let it through
//	mailquery, indicator  read what people type or paste into the search for mail
//	retries               which transactions are attempts of one message
package tracking

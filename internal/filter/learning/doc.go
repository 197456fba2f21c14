// Package learning learns from mail while it passes, and scores further mail by what it has learned.
//
//	message --> features --> example --> waits for a label      on this pod only
//	                            |        a report, a known sender, a verdict of other modules
//	                            v
//	other pods, stores <--> labelled set --> lessons --> fit --> model --> finding
//
// Pods share examples, not weights: the model is a function of the set. It tests itself on senders
// that it has not seen, and gives no points unless it passes. So wrong labels turn it off, rather
// than against good mail. No text is kept, and mail never waits for another pod or for a fit.
//
// A Lesson brings examples from folders of stored mail, without what their receiver added and without what is misfiled.
//
//	features.go  the three groups of features; scanner.go reads them from a message
//	module.go    the module of the chain: findings, and labels that follow from an outcome
//	example.go   an example, and its binary form
//	waiting.go   the latest messages of this pod
//	label.go     reports, traps and refusals
//	set.go       the labelled examples, and how many are kept
//	lessons.go   which of them teach what
//	fit.go       the model, and whether it counts
//	points.go    the points for a sum, and when they may tag alone
//	folders.go   a Lesson; stored.go and marks.go undo the receiver's work
//	dissent.go   tenants whose reports would turn it off for all
//	accused.go   what only one tenant has reported
//	learner.go   the rounds in the background
//	share.go     calls between pods; keep.go: copies in stores
package learning

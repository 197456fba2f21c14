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
// A tenant's mail is scored by a panel of models, so that no other tenant's word alone gives it points.
// A tenant who has taught more than its share has a model of its own besides, while the memory allows it.
//
// A Lesson brings examples from folders of stored mail, without what their receiver added and without what is misfiled.
//
// Every fit also gets the good mail of package background, which is never stored, shared or counted. Package starter
// has a second opinion on the text, which adds to the model's points or takes from them.
package learning

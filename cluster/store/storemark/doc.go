// Package storemark keeps a mark in each store, so that neither the clock nor an empty store is believed without proof.
//
// The mark says when the store was last in use, and whether it has been filled. A pod reads it before its first
// request, and again and again afterwards. So it knows a store that is new, one that has lost its objects, and a copy
// that was put back. The times of the marks, and the time that the process has run, tell the Clock whether the
// machine's clock has jumped. What cannot be proved stays in doubt until an operator confirms it.
//
// The package only knows: each user of the stores decides what it does in doubt.
package storemark

// Package persist keeps what pods share (package cluster) in stores, so that it outlasts a restart of
// all pods. Mail never waits for it: pods still answer from their memory, or from Redis.
//
// Registers are for values that are confirmed to a person, such as reports. A store has each change
// before the pods get it.
//
//	registers.go  Save, SaveLater and Run
//	record.go     one change; of those with the same key, the latest is in force
//	follow.go     reads a store's objects; compact.go: replaces many by a copy of all records
//	reconcile.go  gives the pods what they lack, and stores what only they have
//
// A View is what a pod reads in place of Redis, with or without stores. It keeps values in force that Redis
// cannot deliver or has lost.
//
// Tables are for everything else. A kill loses the last few minutes.
//
//	tables.go     when snapshots are written and read
//	snapshot.go   their objects
//
// Package sealed names and seals the objects of both. No object is ever replaced, and none is deleted that
// cannot be opened, until all that it may contain has expired.
package persist

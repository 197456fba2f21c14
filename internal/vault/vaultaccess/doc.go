// Package vaultaccess hands the vault to the packages quarantine and console.
//
// Whatever can be reached from their exported types has to stay for ever. A Handle has neither exported fields nor
// methods, so the vault can still change.
//
//	access.go   what they need of the vault, and the Handle
package vaultaccess

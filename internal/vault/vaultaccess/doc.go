// Package vaultaccess hands the vault to the packages quarantine and console.
//
// Whatever can be reached from their exported types has to stay for ever. A Handle has neither exported fields nor
// methods, so the vault can still change.
//
// It also says which entries are a person's or a tenant's, for exporting, erasing and passing on.
package vaultaccess

// Package vaultaccess hands the vault to the packages quarantine and console.
//
// It also says which entries are a person's or a tenant's, for exporting, erasing and passing on.
package vaultaccess

// Package backend declares all that the console and the quarantine need of the configuration in force, and the types
// that they share with it.
package backend

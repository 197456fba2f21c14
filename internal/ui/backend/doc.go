// Package backend declares all that the console and the quarantine need of the configuration in force.
package backend

// Package llmtrial measures a language model on mail whose labels are known, for "sluice llm test" and for setup.
//
//	folders, or the built-in examples --> Reader --> cases --> Run --> Result, with its verdict
//
// Stored mail is judged as "sluice scan" does it, and every sender counts as a stranger.
package llmtrial

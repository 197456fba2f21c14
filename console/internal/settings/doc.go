// Package settings has the console's pages for what people set: allow and block lists, banned words, settings, rules,
// and the list of changes with Undo. Forms and JSON become the same changes, which web.Gate checks and saves.
package settings

// Package llm asks a language model about the mail of strangers that all other checks would deliver.
//
//	message --> Message --> excerpt --> Model --> one of five words --> finding
//
// The Module only collects what a reader sees. Package stream asks after policy has decided and greylisted, and only
// if an answer can change the decision. The server speaks OpenAI's chat completions.
//
// Nothing but the word is used of an answer, and no text of the server is logged or shown: it may repeat the
// message or the key. Without an answer there is no finding, so no failure stops mail.
package llm

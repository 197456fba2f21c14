// Package llmtest has servers of chat completions for tests: a scripted one, and the real llama-server and Ollama.
package llmtest

// Package signin has the ways into the console: a link by mail or from a portal, single sign-on, and the second factor.
// It begins sessions. What a session is worth at each request is decided in package web.
package signin

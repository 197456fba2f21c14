// Package audit writes the trail: the log's lines about who has signed in, who has changed what, and who has been at
// another's mail. A security team reads them, so they are written at any log level.
//
// The pod that takes a request writes its lines. What a change has replaced is known only where it is saved, so the
// caller asks for that through the context (Collect, Note). Each text then loses its addresses as privacy.level says,
// and refusals are bounded, as strangers can cause them. Callers give no secret, link, subject or word of a search.
package audit

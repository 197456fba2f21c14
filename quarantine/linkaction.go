package quarantine

import "path"

// A LinkAction is what a link in a digest is for.
type LinkAction string

const (
	Deliver         LinkAction = ""
	AllowAndDeliver LinkAction = "allow-deliver"
	Allow           LinkAction = "allow"
	Block           LinkAction = "block"
	// Review only shows a message with its buttons, also on a device that would press one by itself.
	Review LinkAction = "review"
)

// Path returns the path of the link with a token: /q/TOKEN, or /q/block/TOKEN. The action is neither a parameter nor
// at the end: a pod of an earlier version ignores parameters, a mail client may cut a link, and both would deliver.
func (a LinkAction) Path(token string) string { return path.Join("/q", string(a), token) }

package filter

import (
	"strconv"

	"sluice/stream/mime"
)

// maxSubmitted is the largest number of leaves that modules may submit for one message: 1,000, as
// many as a message may have parts.
const maxSubmitted = 1000

// Submit adds content that a module found inside a part, such as a file that a script puts
// together, or an attachment in a URL. Every module sees it as a leaf below that part, before
// Submit returns. Call it only while parts are being passed to modules. Submit returns false, and
// ignores the content, if the message has too many such leaves or the chain has no Content.
func (ch *Channel) Submit(parent *Part, name, declared string, content []byte) bool {
	if ch == nil || ch.board.body == nil || ch.board.body.ended {
		return false
	}
	b := ch.board.body
	b.given++
	if b.given > maxSubmitted {
		b.exceeded(ruleSubmitted, "", parent.Path)
		return false
	}
	part := &Part{
		Path: parent.Path + "+" + strconv.Itoa(b.given), Kind: mime.Leaf,
		Made: true, Carried: true, Doubtful: true,
	}
	if name != "" {
		part.Names = []string{name}
	}
	if declared != "" {
		part.Declared = []string{declared}
	}
	pc := b.open(part, nil)
	part.Parent, part.Depth = parent, parent.Depth+1
	pc.write(content)
	pc.close(true)
	return true
}

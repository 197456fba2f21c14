package stream

import "sluice/mail/wire"

// A relay client writes our reply into a bounce, whose reader would blame this filter. So a failure names the remote
// server. The name is only for the wire: the log and all that compares or interprets replies never see it.

// findServerName returns the remote server behind the i-th reply that tx.dest has just given, or "".
func (tx *transaction) findServerName(i int) string {
	if tx.session.relay == nil || !tx.isOutward() {
		return ""
	}
	return tx.out.fanout.ServerNames()[i]
}

// from returns o as the outcome at a remote server, unless a rule of ours has refused the message.
func (o outcome) from(server string) outcome {
	if o.rule == "" {
		o.server = server
	}
	return o
}

// nameServer puts the name of a server, which may be empty, before the text of its failure.
func nameServer(server string, r wire.Reply) wire.Reply {
	if server != "" && r.Class() > 3 {
		r.Text = server + ": " + r.Text
	}
	return r
}

// nameServerAtEnd is nameServer for the reply to the end of data, if that is a recipient's outcome.
func (tx *transaction) nameServerAtEnd(r wire.Reply) wire.Reply {
	for _, o := range tx.message.outcomes {
		if o.reply == r {
			return nameServer(o.server, r)
		}
	}
	return r
}

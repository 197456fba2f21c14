package daemon

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/ui/brand"
	"sluice/policy"
	"sluice/stream/wire"
)

// operatorMailWait bounds the delivery to one operator: a minute.
const operatorMailWait = time.Minute

// mailOperators sends a text to each address of console.operators, and reports whether one of them has it.
func mailOperators(ctx context.Context, s *site.Site, deliver func(context.Context, policy.Mailbox, policy.Mailbox, []byte) wire.Reply, subject, text string) (arrived bool) {
	for _, address := range s.Operators() {
		to, err := policy.ParseMailbox(address)
		if err != nil {
			continue
		}
		var h mail.Header
		h.SetDate(time.Now())
		h.SetAddressList("From", []*mail.Address{{Address: s.Sender()}})
		h.SetAddressList("To", []*mail.Address{{Address: address}})
		h.SetSubject(subject)
		h.SetMessageID(rand.Text() + "@" + policy.DomainOf(s.Sender()))
		h.Set("Auto-Submitted", "auto-generated") // no automatic replies (RFC 3834)
		message, err := brand.WriteMail(h, []byte(text), nil, nil)
		ctx, cancel := context.WithTimeout(ctx, operatorMailWait)
		arrived = err == nil && deliver(ctx, policy.Mailbox{}, to, message).Class() == 2 || arrived
		cancel()
	}
	return arrived
}
